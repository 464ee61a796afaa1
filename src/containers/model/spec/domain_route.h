#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace container {

/// A domain for which the cluster's proxy sends requests to a service. Stored.
struct DomainRoute {
  std::string domain;
  std::uint16_t port = 0;  // In the container. 0: the lowest one in `expose` and `ports`, or 80.
  std::string scheme = "http";  // Between the proxy and the container: http, https or h2c.
  bool operator==(const DomainRoute&) const = default;
};

inline constexpr std::size_t kMaxServiceDomains = 100;

/// Reads `DOMAIN[:PORT][/SCHEME]`, ignoring the case and a final dot of the domain. invalid: the
/// context is the broken rule.
core::Result<DomainRoute> parse_domain_route(std::string_view text);

/// The form that parse_domain_route() reads.
std::string text_of(const DomainRoute& route);

}  // namespace container
