#include "containers/model/https/domains.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/core/encoding/ascii.h"
#include "base/core/url.h"
#include "containers/model/compose/syntax/address.h"
#include "containers/model/health/bounded_line.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

constexpr std::size_t kMaxHttpsSettingBytes = 400;
constexpr std::size_t kMaxAcmeCaBytes = 64 << 10;
constexpr std::size_t kMaxTrustedProxies = 100;

/// The service and port that the proxy needs too; empty: there is none.
std::string find_proxy_port_user(const std::string& stack, const StackSpec& spec) {
  for (const auto& [name, service] : spec.services) {
    for (const PublishedPort& port : service.ports) {
      if (port.protocol != "tcp" || !std::ranges::contains(kProxyPorts, port.host_port)) continue;
      return fmt::format("service {}.{} publishes port {}", stack, name, port.host_port);
    }
  }
  return "";
}

/// Such text needs no quoting in a compose file, a path or a program's arguments.
bool is_plain_setting(std::string_view text, std::string_view punctuation) {
  return core::is_plain_word(text, punctuation) && text.size() <= kMaxHttpsSettingBytes &&
         !text.starts_with('-');
}

std::unexpected<core::Error> refuse_https_setting(const char* name, std::string_view value,
                                                  const char* rule) {
  return core::fail(core::Errc::invalid, fmt::format("invalid {} '{}': it must be {}", name,
                                                     bounded_line(value, 100), rule));
}

core::Result<void> check_https_settings(const HttpsSettings& settings) {
  const std::string& email = settings.email;
  const bool is_email = is_plain_setting(email, "@.+_-") && std::ranges::count(email, '@') == 1 &&
                        !email.starts_with('@') && !email.ends_with('@');
  if (!email.empty() && !is_email) {
    return refuse_https_setting("email", email, "an address such as admin@example.com");
  }
  const core::UrlParts url = core::split_url(settings.acme_directory);
  if (url.scheme != "https" || url.address.empty() || url.address.starts_with('.') ||
      !is_plain_setting(settings.acme_directory, ":/._-~%[]")) {
    return refuse_https_setting("ACME directory", settings.acme_directory,
                                "an https:// URL of at most 400 characters");
  }
  const std::string& ca = settings.acme_ca;
  if (ca.size() > kMaxAcmeCaBytes || ca.contains("PRIVATE KEY") ||
      (!ca.empty() && !ca.contains("-----BEGIN CERTIFICATE-----"))) {
    return core::fail(
        core::Errc::invalid,
        "invalid ACME CA: it must be at most 64 KiB of PEM certificates, without a key");
  }
  if (!is_plain_setting(settings.image, "._-/:@")) {
    return refuse_https_setting("image", settings.image, "the name of an image of Traefik 3.7");
  }
  for (const std::string& proxy : settings.trusted_proxies) {
    if (compose::is_address_or_range(proxy) &&
        settings.trusted_proxies.size() <= kMaxTrustedProxies)
      continue;
    return refuse_https_setting("trusted proxy", proxy,
                                "one of at most 100 IP addresses or ranges such as 10.0.0.0/24");
  }
  return {};
}

}  // namespace

DomainUsers domain_users(const State& state) {
  DomainUsers users;
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      for (const DomainRoute& route : service.domains) users[route.domain].push_back({stack, name});
    }
  }
  return users;
}

core::Result<void> check_domains(const State& state, const std::string& stack,
                                 const StackSpec& spec) {
  const auto refuse = [](std::string text) {
    return core::fail(core::Errc::invalid, std::move(text));
  };
  const std::string user = state.https.settings.is_enabled ? find_proxy_port_user(stack, spec) : "";
  if (!user.empty()) {
    return refuse(user +
                  ", which the cluster's HTTPS proxy has; give the service a domain with "
                  "`x-clouduler: {domain: DOMAIN:PORT}` instead, or publish another port");
  }
  std::set<std::string> own;
  for (const auto& [name, service] : spec.services) {
    for (const DomainRoute& route : service.domains) {
      if (parse_domain_route(text_of(route)) != route) {
        return refuse(fmt::format("service {} has an invalid domain", name));
      }
      own.insert(route.domain);
    }
    if (service.domains.empty() || is_on_cluster_network(spec, service)) continue;
    return refuse(fmt::format(
        "service {} has a domain, so it must be on a cluster network: remove its `network_mode`, "
        "and check that `clouduler network status` shows the cluster network as ready",
        name));
  }
  if (own.empty()) return {};
  std::size_t count = own.size();
  for (const auto& [domain, users] : domain_users(state)) {
    const ServiceKey& other = users.front();
    if (other.stack == stack) continue;
    count += 1;
    if (!own.contains(domain)) continue;
    return refuse(fmt::format(
        "the domain {} belongs to service {}.{}; remove it there first, or choose another domain",
        domain, other.stack, other.service));
  }
  if (count <= kMaxDomains) return {};
  return refuse(
      fmt::format("the cluster would have {} domains; the maximum is {}", count, kMaxDomains));
}

core::Result<void> check_https(const State& state, const HttpsSettings& settings) {
  TRY_VOID(state.cluster.require(feature::kHttps));
  TRY_VOID(check_https_settings(settings));
  for (const auto& [stack, row] : state.stacks) {
    const std::string user = settings.is_enabled ? find_proxy_port_user(stack, row.spec) : "";
    if (user.empty()) continue;
    return core::fail(core::Errc::conflict, user + ", which HTTPS needs on every node",
                      "remove that port from the service, and deploy its stack again");
  }
  return {};
}

DomainCheck judge_domain(const std::string& domain, const std::vector<AddressProbe>& probes) {
  using enum DomainCheck::Result;
  using Http = AddressProbe::Http;
  // The CA may send its challenge to any one address, and tries no other.
  const auto is_ours = [](const AddressProbe& probe) { return probe.http == Http::this_cluster; };
  const bool is_reachable = !probes.empty() && std::ranges::all_of(probes, is_ours);
  const auto failed = [is_reachable](DomainCheck::Result result, const std::string& text) {
    return DomainCheck{result, bounded_line(text, kMaxHttpsTextBytes), is_reachable};
  };
  if (probes.empty()) return failed(wrong_dns, domain + " has no address in DNS");
  const auto other = std::ranges::find(probes, Http::other_server, &AddressProbe::http);
  if (other != probes.end()) {
    return failed(wrong_dns, fmt::format("{} has the address {}, which is not this cluster's",
                                         domain, other->address));
  }
  for (const AddressProbe& probe : probes) {
    if (probe.http == Http::this_cluster && probe.has_https) continue;
    return failed(closed_port, fmt::format("{} has the address {}, where port {} is closed", domain,
                                           probe.address, probe.http == Http::closed ? 80 : 443));
  }
  return {ok, "", true};
}

}  // namespace container
