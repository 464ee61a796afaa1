#include "containers/model/spec/domain_route.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"

namespace container {
namespace {

// The limits of DNS.
constexpr std::size_t kMaxDomainBytes = 253;
constexpr std::size_t kMaxDomainLabelBytes = 63;

/// Empty if the name is a valid domain.
std::string_view broken_domain_rule(std::string_view name) {
  if (name.starts_with('*')) return "wildcards are not supported: list each domain";
  if (name.size() > kMaxDomainBytes) return "a domain has at most 253 characters";
  if (std::ranges::any_of(name, [](unsigned char c) { return c > 0x7f; })) {
    return "write an international domain in its ASCII form, which starts with xn--";
  }
  for (const auto part : std::views::split(name, '.')) {
    const std::string_view label(part);
    if (label.empty() || label.size() > kMaxDomainLabelBytes || label.starts_with('-') ||
        label.ends_with('-') ||
        label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
      return "each part of a domain has 1 to 63 letters, digits or inner hyphens";
    }
  }
  const std::size_t dot = name.rfind('.');
  if (dot == std::string::npos) return "use a full domain, such as shop.example.com";
  const bool is_number = name.find_first_not_of("0123456789", dot + 1) == std::string::npos;
  return is_number ? "use a domain instead of an IP address" : "";
}

}  // namespace

core::Result<DomainRoute> parse_domain_route(std::string_view text) {
  if (text.contains(','))
    return core::fail(core::Errc::invalid,
                      "write several domains as a list, such as [a.example.com, b.example.com]");
  const core::UrlParts parts = core::split_url(text);
  if (!parts.scheme.empty() || parts.user) {
    return core::fail(core::Errc::invalid, "write DOMAIN:PORT, and not a URL");
  }
  const core::AddressParts address = core::split_address(parts.address);
  DomainRoute route{.domain = core::lower_case(address.host)};
  if (route.domain.ends_with('.')) route.domain.pop_back();
  if (const std::string_view rule = broken_domain_rule(route.domain); !rule.empty()) {
    return core::fail(core::Errc::invalid, std::string(rule));
  }
  if (address.port) {
    route.port = core::parse_number<std::uint16_t>(*address.port).value_or(0);
    if (route.port == 0) return core::fail(core::Errc::invalid, "the port must be 1 to 65535");
  }
  if (!parts.path.empty()) route.scheme = parts.path.substr(1);
  if (route.scheme != "http" && route.scheme != "https" && route.scheme != "h2c") {
    return core::fail(core::Errc::invalid,
                      "the part after the slash must be http, https or h2c; to route a path, use "
                      "the label traefik.http.routers.NAME.rule");
  }
  return route;
}

std::string text_of(const DomainRoute& route) {
  return route.domain + (route.port == 0 ? "" : fmt::format(":{}", route.port)) +
         (route.scheme == "http" ? "" : "/" + route.scheme);
}

}  // namespace container
