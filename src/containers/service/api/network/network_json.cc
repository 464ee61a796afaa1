#include "containers/service/api/network/network_json.h"

#include <algorithm>
#include <utility>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/floating_ip.h"
#include "containers/model/network/name_views.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/discovery/discovery.h"
#include "containers/service/api/names.h"
#include "containers/service/api/network/network_settings_json.h"

namespace drivers {
namespace {

using container::Backend;
using container::BackendState;
using container::ipv4_text;
using container::NetworkHealth;
using container::ServiceKey;
using container::State;

core::Nullable<api::FloatingIp> floating_ip_status(const State& state) {
  const container::FloatingIpRow& row = state.network.floating;
  const bool is_held = row.holder != core::NodeId{};
  const container::Ipv4 address = is_held ? row.address : state.network.settings.floating_ip;
  if (address == 0) return std::nullopt;
  return api::FloatingIp{.address = ipv4_text(address),
                         .holder = unless_empty(is_held ? node_name(state, row.holder) : ""),
                         .withdrawn = row.is_withdrawn,
                         .used_by = unless_empty(floating_ip_user(state))};
}

api::TunnelNode tunnel_node(const State& state, const NetworkHealth& health, core::NodeId id) {
  const container::NodeRow& row = state.nodes.at(id);
  const container::NodeNetwork& facts = row.facts.network;
  api::TunnelNode node{.name = row.name,
                       .id = core::raw(id),
                       .network = node_network_status(state, health, id),
                       .public_key = unless_empty(facts.public_key),
                       .blocked_ports = facts.blocked_ports};
  if (facts.link_mtu != 0) node.link_mtu = facts.link_mtu;
  for (const core::NodeId other : facts.unreached) {
    if (state.nodes.contains(other)) node.unreached.push_back(node_name(state, other));
  }
  return node;
}

core::Nullable<std::string> virtual_ip_text(const container::NetworkRow& network,
                                            const ServiceKey& service) {
  const auto found = network.virtual_ips.find(service);
  if (found == network.virtual_ips.end()) return std::nullopt;
  return ipv4_text(found->second);
}

api::NetworkService network_member(const State& state, const NetworkHealth& health,
                                   const std::string& network, const ServiceKey& service) {
  std::vector<Backend> backends = backends_of(state, health, service);
  std::erase_if(backends,
                [&](const Backend& backend) { return !backend.addresses->contains(network); });
  api::NetworkService member{
      .id = service.stack + "." + service.service,
      .virtual_ip = virtual_ip_text(state.network.networks.at(network), service),
      .names = service_names(state.stacks.at(service.stack).spec, service, network),
      .healthy = count_serving(health, backends)};
  for (const Backend& backend : backends) {
    member.backends.push_back({.instance = text_of(*backend.key),
                               .node = node_name(state, backend.node),
                               .address = ipv4_text(backend.addresses->at(network)),
                               .state = name_of(backend.state)});
  }
  return member;
}

/// The rows of a service's instances, ordered by slot.
auto instance_range(const State& state, const ServiceKey& service) {
  return std::pair(
      state.instances.lower_bound({service.stack, service.service, 0}),
      state.instances.upper_bound({service.stack, service.service, ~std::uint64_t{0}}));
}

}  // namespace

api::NodeNetwork node_network_status(const State& state, const NetworkHealth& health,
                                     core::NodeId node) {
  const container::NodeRow& row = state.nodes.at(node);
  const container::NodeNetwork& facts = row.facts.network;
  if (!facts.missing.empty()) return {"unsupported", facts.missing};
  if (facts.public_key.empty() && facts.problem.empty()) {
    return {"unknown", "the node has not yet checked its host for the cluster network"};
  }
  if (health.is_fenced(node)) {
    return {"fenced",
            unless_empty(row.is_reachable ? health.problem(node)
                                          : "the node is unreachable, so the other nodes drop its "
                                            "container traffic")};
  }
  if (!row.is_reachable) return {"down", "the node has shut down"};
  // A silent node also stops responding through the tunnel, which is then not the cause.
  if (state.network.suspects.contains(node)) return {"suspect", "the node missed two probes"};
  if (!health.problem(node).empty()) return {"down", health.problem(node)};
  if (!row.facts.has_engine) return {"suspect", "Docker on the node is not responding"};
  return {"up"};
}

api::NetworkStatus cluster_network_status(const State& state) {
  const NetworkHealth health(state);
  api::Strings warnings = warnings_of(network_problems(state));
  for (const std::string& warning : range_warnings(state)) warnings.push_back(warning);
  for (const std::string& warning : discovery_warnings(state)) warnings.push_back(warning);
  api::NetworkStatus status{.enabled = state.network.settings.is_enabled,
                            .mtu = tunnel_mtu(state),
                            .floating_ip = floating_ip_status(state),
                            .warnings = std::move(warnings)};
  for (const auto& [id, row] : state.nodes) status.nodes.push_back(tunnel_node(state, health, id));
  return status;
}

api::NetworkList list_networks(const State& state) {
  const NetworkHealth health(state);
  api::NetworkList list;
  for (const auto& [name, row] : state.network.networks) {
    list.networks.push_back(describe_network(state, health, name));
  }
  return list;
}

api::Network describe_network(const State& state, const NetworkHealth& health,
                              const std::string& name) {
  const container::NetworkRow& row = state.network.networks.at(name);
  api::Network network{.name = name,
                       .subnet = text_of(row.subnet),
                       .internal = row.is_internal,
                       .standalone = row.is_standalone,
                       .stacks = stacks_on(state, name),
                       .free_addresses = free_addresses(state, row),
                       .docker_name = docker_network_name(name, row)};
  for (const std::string& stack : network.stacks) {
    const container::StackSpec& spec = state.stacks.at(stack).spec;
    for (const auto& [key, service] : spec.services) {
      if (!std::ranges::binary_search(cluster_networks_of(spec, stack, service), name)) continue;
      network.services.push_back(network_member(state, health, name, {stack, key}));
    }
  }
  return network;
}

api::ServiceList list_services(const State& state) {
  const NetworkHealth health(state);
  api::ServiceList list;
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      list.services.push_back(describe_service(state, health, {stack, name}));
    }
  }
  return list;
}

api::Service describe_service(const State& state, const NetworkHealth& health,
                              const ServiceKey& key) {
  const container::StackSpec& stack = state.stacks.at(key.stack).spec;
  const container::ServiceSpec& spec = stack.services.at(key.service);
  const std::vector<Backend> backends = service_backends(state, health, key);
  const auto [first, last] = instance_range(state, key);
  api::Service service{.id = key.stack + "." + key.service,
                       .stack = key.stack,
                       .name = key.service,
                       .cluster_network = is_on_cluster_network(stack, spec),
                       .endpoint_mode = spec.is_dns_round_robin ? "dnsrr" : "vip",
                       .replicas = spec.is_global
                                       ? static_cast<std::uint64_t>(std::distance(first, last))
                                       : spec.replicas,
                       .healthy = count_serving(health, backends)};
  for (const std::string& name : cluster_networks_of(stack, key.stack, spec)) {
    service.networks.push_back({.name = name,
                                .virtual_ip = virtual_ip_text(state.network.networks.at(name), key),
                                .names = service_names(stack, key, name)});
  }
  for (const container::PublishedPort& port : spec.ports) {
    service.ports.push_back({.published = port.host_port,
                             .target = port.container_port,
                             .protocol = port.protocol,
                             .mode = port_mode_name(port),
                             .host_ip = port.host_ip});
  }
  for (const Backend& backend : backends) {
    service.backends.push_back({.instance = text_of(*backend.key),
                                .node = node_name(state, backend.node),
                                .state = name_of(backend.state),
                                .addresses = address_texts(*backend.addresses),
                                .gets_traffic = backend.gets_traffic()});
  }
  return service;
}

std::vector<Backend> service_backends(const State& state, const NetworkHealth& health,
                                      const ServiceKey& service) {
  const container::StackSpec& stack = state.stacks.at(service.stack).spec;
  if (is_on_cluster_network(stack, stack.services.at(service.service))) {
    return backends_of(state, health, service);
  }
  std::vector<Backend> backends;
  for (auto [at, last] = instance_range(state, service); at != last; ++at) {
    const container::InstanceRow& row = at->second;
    if (row.node == core::NodeId{}) continue;
    const bool is_running = row.seen.state == container::RunState::running;
    backends.push_back({.key = &at->first,
                        .epoch = row.epoch,
                        .node = row.node,
                        .addresses = &row.addresses,
                        .row = &row,
                        .state = is_running ? BackendState::serving : BackendState::unhealthy});
  }
  return backends;
}

std::size_t count_serving(const NetworkHealth& health, const std::vector<Backend>& backends) {
  return static_cast<std::size_t>(std::ranges::count_if(backends, [&health](const Backend& one) {
    return one.state == BackendState::serving &&
           (one.addresses->empty() || !health.is_cut_off(one.node));
  }));
}

std::map<std::string, std::string> address_texts(const container::Addresses& addresses) {
  std::map<std::string, std::string> texts;
  for (const auto& [network, address] : addresses) texts[network] = ipv4_text(address);
  return texts;
}

const char* port_mode_name(const container::PublishedPort& port) {
  return port.mode == container::PortMode::ingress ? "ingress" : "host";
}

}  // namespace drivers
