#include "containers/service/api/discovery/traefik_definitions.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/spec/parts.h"
#include "containers/service/api/discovery/label_text.h"
#include "containers/service/api/discovery/proxy_labels.h"
#include "containers/service/api/discovery/traefik_labels.h"

namespace drivers::discovery {
namespace {

constexpr std::uint16_t kDefaultHttpPort = 80;
constexpr std::uint16_t kDefaultHttpsPort = 443;

/// SERVICE-STACK as in Traefik's Docker provider, or STACK-SERVICE as in its Swarm provider.
std::string default_service_name(const container::ServiceKey& key, bool is_swarm_style) {
  std::string name;
  for (const char c :
       is_swarm_style ? key.stack + "-" + key.service : key.service + "-" + key.stack) {
    const bool is_separator = c == '-' || c == '_' || c == '.';
    if (!is_separator || !name.ends_with('-')) name += is_separator ? '-' : c;
  }
  if (name.ends_with('-')) name.pop_back();
  return name;
}

class DefinitionBuilder {
 public:
  DefinitionBuilder(Catalog& catalog, const Service& service, TraefikLabels labels)
      : catalog_(catalog),
        service_(service),
        labels_(std::move(labels)),
        default_name_(default_service_name(service.key, labels_.is_swarm_style)) {}

  std::vector<TraefikDefinition> build() {
    if (labels_.error.empty()) complete();
    const bool is_valid = labels_.error.empty();
    if (!is_valid) {
      catalog_.warn(service_.key, "none of its Traefik labels apply, because " + labels_.error,
                    true);
    }
    std::vector<TraefikDefinition> definitions;
    for (const auto& protocol : labels_.config.items()) {
      if (!protocol.value().is_object()) continue;
      for (const auto& kind : protocol.value().items()) {
        for (const auto& entry : kind.value().items()) {
          const bool is_store = protocol.key() == "tls";
          if (is_store && entry.value().empty()) continue;
          const std::string name = is_store ? "default" : entry.key();
          definitions.push_back({.name = {protocol.key(), kind.key(), name},
                                 .source = service_.key,
                                 .body = is_valid ? entry.value() : ApiJson()});
        }
      }
    }
    return definitions;
  }

 private:
  void warn(const std::string& text) { catalog_.warn(service_.key, text); }

  void fail(std::string error) {
    if (labels_.error.empty()) labels_.error = std::move(error);
  }

  void complete() {
    if (!labels_.ignored.empty()) {
      const std::size_t more = labels_.ignored.size() - 1;
      warn(
          fmt::format("Traefik does not read the label {}{}; remove it, or use Traefik's file "
                      "provider for that option",
                      quoted_label(labels_.ignored.front()),
                      more == 0 ? "" : fmt::format(" and {} more", more)));
    }
    if (labels_.config.empty()) {
      warn(
          "traefik.enable is set, but there is no router; add the label "
          "traefik.http.routers.NAME.rule");
    }
    add_unused_default_service();
    for (const auto& protocol : labels_.config.items()) {
      if (protocol.key() == "tls") continue;
      check_names(protocol.value());
      link_routers(protocol.key(), protocol.value());
      if (!protocol.value().contains("services")) continue;
      ApiJson& services = protocol.value()["services"];
      if (services.size() > kMaxTraefikServices) {
        fail(fmt::format("they define {} {} services, and the limit is {}", services.size(),
                         protocol.key(), kMaxTraefikServices));
        return;
      }
      for (const auto& one : services.items()) add_servers(protocol.key(), one.key(), one.value());
    }
  }

  /// The routers of other services can name the default service. It is added only if it would work.
  void add_unused_default_service() {
    ApiJson& config = labels_.config;
    const bool has_http = config.contains("http");
    if (has_http ? config["http"].contains("services")
                 : config.contains("tcp") || config.contains("udp")) {
      return;
    }
    if (lowest_port(*service_.spec, "tcp") &&
        container::is_on_cluster_network(*service_.stack, *service_.spec)) {
      config["http"]["services"][default_name_]["loadBalancer"] = ApiJson::object();
    }
  }

  void check_names(const ApiJson& config) {
    for (const ApiJson& kind : config) {
      for (const auto& entry : kind.items()) {
        if (entry.key().find('@') == std::string::npos) continue;
        fail(fmt::format("the name {} contains '@', which Traefik reserves for providers",
                         quoted_label(entry.key())));
      }
    }
  }

  /// Gives each router its service, and adds the default service if a router uses it.
  void link_routers(const std::string& protocol, ApiJson& config) {
    if (!config.contains("routers")) return;
    const ApiJson services = config.value("services", ApiJson::object());
    const std::string only = services.empty() ? default_name_ : services.begin().key();
    bool uses_only = false;
    for (const auto& entry : config["routers"].items()) {
      ApiJson& router = entry.value();
      const auto leave_out = [&](const char* reason, const char* option) {
        warn(fmt::format(
            "Traefik router {} is left out, because {}; add the label {}",
            quoted_label(entry.key()), reason,
            quoted_label(fmt::format("traefik.{}.routers.{}.{}", protocol, entry.key(), option))));
        router = nullptr;
      };
      const std::string target = router.value("service", "");
      if (protocol != "udp" && router.value("rule", "").empty()) {
        leave_out("it has no rule", "rule");
      } else if (target.empty() && services.size() > 1) {
        leave_out("it could use several services", "service");
      } else if (target.empty()) {
        router["service"] = only;
        uses_only = true;
      } else {
        uses_only = uses_only || split_at(target, '@').front() == only;
      }
    }
    if (uses_only && services.empty()) config["services"][only]["loadBalancer"] = ApiJson::object();
  }

  /// Replaces the labels' `server` with one entry of `servers` for each address.
  void add_servers(const std::string& protocol, const std::string& name, ApiJson& service) {
    const std::string prefix = fmt::format("traefik.{}.services.{}.loadbalancer", protocol, name);
    if (!service.contains("loadBalancer")) {
      return fail(fmt::format("no label starts with {}", quoted_label(prefix)));
    }
    ApiJson& balancer = service["loadBalancer"];
    ApiJson server = balancer.value("server", ApiJson::object());
    const std::string port_text = server.value("port", "");
    const std::string scheme = server.value("scheme", "");
    server.erase("port");
    server.erase("scheme");
    balancer.erase("server");
    // An empty list makes Traefik respond with 503, instead of trying another stack's router.
    ApiJson& servers = balancer["servers"] = ApiJson::array();
    if (!server.value("url", "").empty()) {
      if (!port_text.empty() || !scheme.empty()) {
        fail(fmt::format("label {} cannot be combined with a port or a scheme",
                         quoted_label(prefix + ".server.url")));
      }
      return servers.push_back(server);
    }
    if (!scheme.empty() && scheme != "http" && scheme != "https" && scheme != "h2c") {
      return fail(fmt::format("label {} must be http, https or h2c, not {}",
                              quoted_label(prefix + ".server.scheme"), quoted_label(scheme)));
    }
    const auto port = choose_port(protocol, scheme, prefix + ".server.port", port_text);
    if (!port) return;
    for (const container::Ipv4 address : addresses()) {
      const std::string target = fmt::format("{}:{}", container::ipv4_text(address), *port);
      if (protocol == "http") {
        server["url"] = fmt::format("{}://{}", scheme.empty() ? "http" : scheme, target);
      } else {
        server["address"] = target;
      }
      servers.push_back(server);
    }
  }

  std::optional<std::uint16_t> choose_port(const std::string& protocol, const std::string& scheme,
                                           const std::string& label, const std::string& value) {
    if (!value.empty()) {
      const auto port = parse_label_port(value);
      if (!port) {
        fail(fmt::format("label {} must be a port from 1 to 65535, not {}", quoted_label(label),
                         quoted_label(value)));
      }
      return port;
    }
    if (const auto port = lowest_port(*service_.spec, protocol == "udp" ? "udp" : "tcp")) {
      return port;
    }
    // Traefik's own providers would use the image's EXPOSE, which is not in the cluster's state.
    const std::string remedy = fmt::format("add `expose` or the label {}", quoted_label(label));
    if (protocol != "http") {
      fail("the service's port is unknown; " + remedy);
      return std::nullopt;
    }
    const std::uint16_t port = scheme == "https" ? kDefaultHttpsPort : kDefaultHttpPort;
    warn(fmt::format("its port is unknown, so Traefik uses port {}; {}", port, remedy));
    return port;
  }

  const std::vector<container::Ipv4>& addresses() {
    if (addresses_) return *addresses_;
    const std::string network = catalog_.choose_network(service_, labels_.network);
    if (network.empty()) {
      warn(
          "it is not on a cluster network, so /v1/discovery/traefik lists no server for it; "
          "attach it to the proxy's network");
    }
    const auto virtual_ip = catalog_.virtual_ip(service_, network);
    if (labels_.uses_virtual_ip && virtual_ip) return addresses_.emplace(1, *virtual_ip);
    return addresses_.emplace(container::serving_addresses(catalog_.backends(service_), network));
  }

  Catalog& catalog_;
  const Service& service_;
  TraefikLabels labels_;
  const std::string default_name_;
  std::optional<std::vector<container::Ipv4>> addresses_;
};

}  // namespace

std::vector<TraefikDefinition> traefik_definitions(Catalog& catalog, const Service& service) {
  TraefikLabels labels =
      catalog.is_for_proxy() ? proxy_labels(catalog, service) : read_traefik_labels(*service.spec);
  if (!labels.is_enabled) return {};
  return DefinitionBuilder(catalog, service, std::move(labels)).build();
}

}  // namespace drivers::discovery
