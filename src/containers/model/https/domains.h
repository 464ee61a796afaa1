#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

/// Of a cluster. Each domain has a certificate, which every change of the routes rewrites.
inline constexpr std::size_t kMaxDomains = 1000;

/// The services of each domain. They belong to one stack.
using DomainUsers = std::map<std::string, std::vector<ServiceKey>>;
DomainUsers domain_users(const State& state);

/// Checks the stack's domains, and that it leaves the proxy's ports free. Part of what apply
/// decides.
core::Result<void> check_domains(const State& state, const std::string& stack,
                                 const StackSpec& spec);

/// Checks the settings, and that no stack publishes a port of the proxy. Part of what apply
/// decides.
core::Result<void> check_https(const State& state, const HttpsSettings& settings);

/// The response of one of a domain's addresses to the leader.
struct AddressProbe {
  enum class Http : std::uint8_t { closed, other_server, this_cluster };
  std::string address;
  Http http = Http::closed;
  bool has_https = false;  // Port 443 accepts connections.
};

/// `probes` is empty if the domain has no address.
DomainCheck judge_domain(const std::string& domain, const std::vector<AddressProbe>& probes);

}  // namespace container
