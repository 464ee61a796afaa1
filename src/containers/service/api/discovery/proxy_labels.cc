#include "containers/service/api/discovery/proxy_labels.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/core/url.h"
#include "containers/service/api/discovery/label_text.h"
#include "containers/service/api/discovery/traefik_rule.h"

namespace drivers::discovery {
namespace {

/// Refuses every connection, so a request fails while the named service has no backend.
constexpr const char* kNoBackend = "127.0.0.1:0";

bool is_for_plain_http(const ApiJson& router) {
  const ApiJson names = router.value("entryPoints", ApiJson::array());
  return !names.empty() && !router.value("tls", ApiJson()).is_object() &&
         std::ranges::all_of(names,
                             [](const ApiJson& one) { return one == "web" || one == "http"; });
}

class ProxyLabels {
 public:
  ProxyLabels(Catalog& catalog, const Service& service)
      : catalog_(catalog), service_(service), labels_(read_traefik_labels(*service.spec, true)) {}

  TraefikLabels build() {
    for (const char* protocol : {"tcp", "udp", "tls"}) {
      if (labels_.config.erase(protocol) == 0) continue;
      catalog_.warn(service_.key,
                    fmt::format("the cluster's proxy ignores the labels traefik.{}.*; "
                                "publish other protocols with `ports`",
                                protocol));
    }
    if (!labels_.error.empty()) return std::move(labels_);
    ApiJson& http = labels_.config["http"];
    if (http.is_null()) http = ApiJson::object();
    if (http.contains("middlewares")) {
      for (const auto& one : http["middlewares"].items()) check_middleware(one.key(), one.value());
    }
    add_routers(http);
    for (const auto& one : http["services"].items()) settle_service(one.key(), one.value());
    return std::move(labels_);
  }

 private:
  using Target = std::pair<std::uint16_t, std::string>;  // The port and the scheme.

  void fail(const char* kind, const std::string& name, const char* option, const std::string& why) {
    if (!labels_.error.empty()) return;
    labels_.error = fmt::format(
        "label {} {}", quoted_label(fmt::format("traefik.http.{}.{}.{}", kind, name, option)), why);
  }

  Target target_of(const container::DomainRoute& route) const {
    const std::uint16_t usual = route.scheme == "https" ? 443 : 80;
    return {route.port != 0 ? route.port : lowest_port(*service_.spec, "tcp").value_or(usual),
            route.scheme};
  }

  void warn_of_guessed_port(const container::DomainRoute& route) {
    if (route.port != 0 || lowest_port(*service_.spec, "tcp")) return;
    catalog_.warn(service_.key,
                  fmt::format("its port is unknown, so the proxy uses port {}; write {}:PORT",
                              target_of(route).first, route.domain));
  }

  /// The routers of the labels as children of a domain's router, or else one for all requests.
  ApiJson child_routers(const ApiJson& routers) {
    // The proxy redirects plain HTTP itself, and such a router would compete with the real one.
    const bool has_secure = !std::ranges::all_of(routers, is_for_plain_http);
    ApiJson children = ApiJson::object();
    for (const auto& [name, router] : routers.items()) {
      if (has_secure && is_for_plain_http(router)) continue;
      if (router.contains("tls") && router["tls"].is_object() &&
          router["tls"].value("options", "default") != "default") {
        fail("routers", name, "tls.options", "is not supported by the cluster's proxy; remove it");
      }
      ApiJson& child = children[name] = router;
      for (const char* option : {"entryPoints", "tls", "observability"}) child.erase(option);
    }
    if (children.empty()) children[own_name()] = ApiJson::object();
    std::set<std::string> unmatched;
    for (const auto& route : service_.spec->domains) unmatched.insert(route.domain);
    for (const auto& child : children.items()) settle_rule(child.key(), child.value(), unmatched);
    if (unmatched.empty() || !labels_.error.empty()) return children;
    catalog_.warn(service_.key,
                  fmt::format("it gets no requests for {}, which none of its routers for HTTPS "
                              "matches; add the domain to a rule, or remove the rules' Host",
                              *unmatched.begin()));
    return children;
  }

  /// Traefik would drop a router with an invalid rule, and pass its requests to another.
  void settle_rule(const std::string& name, ApiJson& router, std::set<std::string>& unmatched) {
    if (router.value("ruleSyntax", "v3") != "v3" && router["ruleSyntax"] != "default") {
      return fail("routers", name, "rulesyntax", "must be v3; rewrite the rule for Traefik 3");
    }
    const bool has_rule = !router.value("rule", "").empty();
    if (!has_rule) router["rule"] = "PathPrefix(`/`)";
    const auto rule = read_traefik_rule(router.value("rule", ""));
    if (!rule) return fail("routers", name, "rule", "is invalid: " + rule.error().context);
    // By its length, a rule for a whole domain could otherwise win over one for a path.
    if (router.value("priority", std::int64_t{0}) == 0 && (!has_rule || rule->has_only_hosts)) {
      router["priority"] = has_rule ? 2 : 1;
    }
    const auto matches = [&rule](const std::string& domain) {
      return rule->hosts.empty() || rule->hosts.contains(domain);
    };
    std::erase_if(unmatched, matches);
    if (std::ranges::any_of(service_.spec->domains, matches, &container::DomainRoute::domain))
      return;
    catalog_.warn(service_.key,
                  fmt::format("Traefik router {} gets no requests, because its rule names none of "
                              "the service's domains; add the domain to x-clouduler.domain",
                              quoted_label(name)));
  }

  /// Traefik's names for a service cannot have dots, which here separate the stack.
  std::string own_name() const {
    std::string name = service_.key.stack + ":" + service_.key.service;
    std::ranges::replace(name, '.', '/');
    return name;
  }

  /// Each router exists once for each port that the service's domains lead to.
  void add_routers(ApiJson& http) {
    const bool has_services = http.contains("services");
    std::map<Target, ApiJson> parents;
    for (const auto& route : service_.spec->domains) {
      parents[target_of(route)].push_back(domain_router(route.domain));
      if (!has_services) warn_of_guessed_port(route);
    }
    const ApiJson children = child_routers(http.value("routers", ApiJson::object()));
    http["routers"] = ApiJson::object();
    for (const auto& [target, domains] : parents) {
      const std::string suffix = fmt::format(":{}:{}", target.first, target.second);
      if (!has_services) {
        http["services"][own_name() + suffix]["loadBalancer"]["server"] = {
            {"port", std::to_string(target.first)}, {"scheme", target.second}};
      }
      for (const auto& [name, router] : children.items()) {
        ApiJson& child = http["routers"][parents.size() == 1 ? name : name + suffix] = router;
        child["parentRefs"] = domains;
        if (!has_services && !child.contains("service")) child["service"] = own_name() + suffix;
      }
    }
  }

  void settle_service(const std::string& name, ApiJson& service) {
    if (!service.contains("loadBalancer")) return;
    ApiJson& balancer = service["loadBalancer"];
    balancer.erase("serversTransport");
    if (balancer.contains("healthCheck")) {
      const std::string path = balancer["healthCheck"].value("path", "/");
      if (!path.starts_with('/') || path.starts_with("//")) {
        fail("services", name, "loadbalancer.healthcheck.path", "must be a path such as /health");
      }
      balancer["healthCheck"]["followRedirects"] = false;
    }
    ApiJson server = balancer.value("server", ApiJson::object());
    if (!server.value("url", "").empty()) {
      settle_url("services", name, "loadbalancer.server.url", server["url"]);
      // These would let a health check reach the host without verifying its certificate.
      for (const char* option : {"scheme", "mode"}) {
        if (balancer.contains("healthCheck")) balancer["healthCheck"].erase(option);
      }
    } else {
      const auto [port, scheme] = target_of(service_.spec->domains.front());
      if (server.value("port", "").empty()) {
        warn_of_guessed_port(service_.spec->domains.front());
        server["port"] = std::to_string(port);
      }
      if (server.value("scheme", "").empty()) server["scheme"] = scheme;
      // No certificate names a container's address, and the cluster network authenticates it.
      if (server["scheme"] == "https") balancer["serversTransport"] = kUnverifiedTransport;
    }
    balancer["server"] = std::move(server);
  }

  void check_middleware(const std::string& name, ApiJson& middleware) {
    constexpr std::pair<const char*, const char*> kUnsupported[] = {
        {"/basicAuth/usersFile", "basicauth.usersfile"},
        {"/digestAuth/usersFile", "digestauth.usersfile"},
        {"/forwardAuth/tls", "forwardauth.tls"},
        {"/rateLimit/redis", "ratelimit.redis"},
        {"/plugin", "plugin"}};
    for (const auto& [pointer, option] : kUnsupported) {
      if (!middleware.contains(ApiJson::json_pointer(pointer))) continue;
      fail("middlewares", name, option, "is not supported by the cluster's proxy; remove it");
    }
    const ApiJson::json_pointer address("/forwardAuth/address");
    if (middleware.contains(address)) {
      settle_url("middlewares", name, "forwardauth.address", middleware[address]);
    }
  }

  /// The proxy uses its host's DNS, so a service's name becomes the address of a backend. Any
  /// other name could resolve to anything, which only a verified certificate rules out.
  void settle_url(const char* kind, const std::string& name, const char* option, ApiJson& value) {
    const std::string url = value.get<std::string>();
    const core::UrlParts parts = core::split_url(url);
    const core::AddressParts address = core::split_address(parts.address);
    const std::string host = lower_case(address.host);
    const bool is_plain =
        (parts.scheme == "http" || parts.scheme == "https" || parts.scheme == "h2c") &&
        !parts.user && !host.empty() && (!address.port || parse_label_port(*address.port)) &&
        host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string::npos;
    if (!is_plain) {
      return fail(kind, name, option, "must be a URL with a host name or an IPv4 address");
    }
    const auto literal = container::parse_ipv4(host);
    if (host == "localhost" || host.ends_with(".localhost") ||
        (literal && (container::ipv4_text(*literal) != host || !catalog_.is_outside(*literal)))) {
      return fail(kind, name, option,
                  "leads to a node's loopback or link-local address, or into the cluster network; "
                  "name a service that shares a network with this one");
    }
    const auto backends = catalog_.resolve_name(service_, host);
    if (literal || (!backends && parts.scheme == "https")) return;
    if (!backends) {
      catalog_.warn(service_.key,
                    fmt::format("the proxy does not connect to {}, which is no service on this "
                                "service's networks; for another server, use https:// or its IP "
                                "address",
                                quoted_label(host)));
    }
    const std::string target = backends && !backends->empty()
                                   ? container::ipv4_text(backends->front()) +
                                         std::string(parts.address.substr(host.size()))
                                   : kNoBackend;
    value = fmt::format("{}://{}{}", parts.scheme, target, parts.path);
  }

  Catalog& catalog_;
  const Service& service_;
  TraefikLabels labels_;
};

}  // namespace

TraefikLabels proxy_labels(Catalog& catalog, const Service& service) {
  if (service.spec->domains.empty()) return {};
  return ProxyLabels(catalog, service).build();
}

}  // namespace drivers::discovery
