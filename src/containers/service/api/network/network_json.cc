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

ApiJson floating_ip_json(const State& state) {
  const container::FloatingIpRow& row = state.network.floating;
  const bool is_held = row.holder != core::NodeId{};
  const container::Ipv4 address = is_held ? row.address : state.network.settings.floating_ip;
  if (address == 0) return nullptr;
  return {{"address", ipv4_text(address)},
          {"holder", is_held ? ApiJson(node_name(state, row.holder)) : ApiJson(nullptr)},
          {"withdrawn", row.is_withdrawn},
          {"used_by", text_or_null(floating_ip_user(state))}};
}

ApiJson tunnel_node_json(const State& state, const NetworkHealth& health, core::NodeId id) {
  const container::NodeRow& node = state.nodes.at(id);
  const container::NodeNetwork& facts = node.facts.network;
  ApiJson json{{"name", node.name}, {"id", core::raw(id)}};
  json.update(node_network_json(state, health, id));
  json["public_key"] = text_or_null(facts.public_key);
  json["link_mtu"] = facts.link_mtu == 0 ? ApiJson(nullptr) : ApiJson(facts.link_mtu);
  json["unreached"] = ApiJson::array();
  for (const core::NodeId other : facts.unreached) {
    if (state.nodes.contains(other)) json["unreached"].push_back(node_name(state, other));
  }
  json["blocked_ports"] = facts.blocked_ports;
  return json;
}

ApiJson virtual_ip_json(const container::NetworkRow& network, const ServiceKey& service) {
  const auto found = network.virtual_ips.find(service);
  return found == network.virtual_ips.end() ? ApiJson(nullptr) : ApiJson(ipv4_text(found->second));
}

/// A service as seen on one of its networks.
ApiJson network_member_json(const State& state, const NetworkHealth& health,
                            const std::string& network, const ServiceKey& service) {
  std::vector<Backend> backends = backends_of(state, health, service);
  std::erase_if(backends,
                [&](const Backend& backend) { return !backend.addresses->contains(network); });
  ApiJson list = ApiJson::array();
  for (const Backend& backend : backends) {
    list.push_back(ApiJson{{"instance", text_of(*backend.key)},
                           {"node", node_name(state, backend.node)},
                           {"address", ipv4_text(backend.addresses->at(network))},
                           {"state", name_of(backend.state)}});
  }
  return {{"id", service.stack + "." + service.service},
          {"virtual_ip", virtual_ip_json(state.network.networks.at(network), service)},
          {"names", service_names(state.stacks.at(service.stack).spec, service, network)},
          {"healthy", count_serving(health, backends)},
          {"backends", std::move(list)}};
}

ApiJson network_row_json(const State& state, const NetworkHealth& health, const std::string& name) {
  const container::NetworkRow& row = state.network.networks.at(name);
  const container::Words stacks = stacks_on(state, name);
  ApiJson services = ApiJson::array();
  for (const std::string& stack : stacks) {
    const container::StackSpec& spec = state.stacks.at(stack).spec;
    for (const auto& [key, service] : spec.services) {
      if (!std::ranges::binary_search(cluster_networks_of(spec, stack, service), name)) continue;
      services.push_back(network_member_json(state, health, name, {stack, key}));
    }
  }
  return {{"name", name},
          {"subnet", text_of(row.subnet)},
          {"internal", row.is_internal},
          {"standalone", row.is_standalone},
          {"stacks", stacks},
          {"free_addresses", free_addresses(state, row)},
          {"services", std::move(services)},
          {"docker_name", docker_network_name(name, row)}};
}

/// The rows of a service's instances, ordered by slot.
auto instance_range(const State& state, const ServiceKey& service) {
  return std::pair(
      state.instances.lower_bound({service.stack, service.service, 0}),
      state.instances.upper_bound({service.stack, service.service, ~std::uint64_t{0}}));
}

ApiJson service_ports_json(const container::ServiceSpec& service) {
  ApiJson ports = ApiJson::array();
  for (const container::PublishedPort& port : service.ports) {
    ports.push_back(ApiJson{{"published", port.host_port},
                            {"target", port.container_port},
                            {"protocol", port.protocol},
                            {"mode", port_mode_name(port)},
                            {"host_ip", port.host_ip}});
  }
  return ports;
}

ApiJson service_row_json(const State& state, const NetworkHealth& health, const ServiceKey& key) {
  const container::StackSpec& stack = state.stacks.at(key.stack).spec;
  const container::ServiceSpec& service = stack.services.at(key.service);
  ApiJson networks = ApiJson::array();
  for (const std::string& name : cluster_networks_of(stack, key.stack, service)) {
    networks.push_back(
        ApiJson{{"name", name},
                {"virtual_ip", virtual_ip_json(state.network.networks.at(name), key)},
                {"names", service_names(stack, key, name)}});
  }
  const std::vector<Backend> backends = service_backends(state, health, key);
  ApiJson list = ApiJson::array();
  for (const Backend& backend : backends) {
    list.push_back(ApiJson{{"instance", text_of(*backend.key)},
                           {"node", node_name(state, backend.node)},
                           {"state", name_of(backend.state)},
                           {"addresses", addresses_json(*backend.addresses)},
                           {"gets_traffic", backend.gets_traffic()}});
  }
  const auto [first, last] = instance_range(state, key);
  return {{"id", key.stack + "." + key.service},
          {"stack", key.stack},
          {"name", key.service},
          {"cluster_network", is_on_cluster_network(stack, service)},
          {"endpoint_mode", service.is_dns_round_robin ? "dnsrr" : "vip"},
          {"replicas",
           service.is_global ? ApiJson(std::distance(first, last)) : ApiJson(service.replicas)},
          {"healthy", count_serving(health, backends)},
          {"networks", std::move(networks)},
          {"ports", service_ports_json(service)},
          {"backends", std::move(list)}};
}

}  // namespace

NodeNetworkStatus node_network_status(const State& state, const NetworkHealth& health,
                                      core::NodeId node) {
  const container::NodeRow& row = state.nodes.at(node);
  const container::NodeNetwork& facts = row.facts.network;
  if (!facts.missing.empty()) return {"unsupported", facts.missing};
  if (facts.public_key.empty() && facts.problem.empty()) {
    return {"unknown", "the node has not yet checked its host for the cluster network"};
  }
  if (health.is_fenced(node)) {
    return {"fenced", row.is_reachable ? health.problem(node)
                                       : "the node is unreachable, so the other nodes drop its "
                                         "container traffic"};
  }
  if (!row.is_reachable) return {"down", "the node has shut down"};
  // A silent node also stops responding through the tunnel, which is then not the cause.
  if (state.network.suspects.contains(node)) return {"suspect", "the node missed two probes"};
  if (!health.problem(node).empty()) return {"down", health.problem(node)};
  if (!row.facts.has_engine) return {"suspect", "Docker on the node is not responding"};
  return {};
}

ApiJson node_network_json(const State& state, const NetworkHealth& health, core::NodeId node) {
  const NodeNetworkStatus status = node_network_status(state, health, node);
  return {{"state", status.state}, {"problem", text_or_null(status.problem)}};
}

ApiJson network_status_json(const State& state) {
  const NetworkHealth health(state);
  ApiJson nodes = ApiJson::array();
  for (const auto& [id, row] : state.nodes) nodes.push_back(tunnel_node_json(state, health, id));
  ApiJson warnings = network_warnings(state);
  for (const std::string& warning : range_warnings(state)) warnings.push_back(warning);
  for (const std::string& warning : discovery_warnings(state)) warnings.push_back(warning);
  return {{"enabled", state.network.settings.is_enabled},
          {"mtu", tunnel_mtu(state)},
          {"floating_ip", floating_ip_json(state)},
          {"nodes", std::move(nodes)},
          {"warnings", std::move(warnings)}};
}

ApiJson networks_json(const State& state) {
  const NetworkHealth health(state);
  ApiJson list = ApiJson::array();
  for (const auto& [name, row] : state.network.networks) {
    list.push_back(network_row_json(state, health, name));
  }
  return {{"networks", std::move(list)}};
}

std::optional<ApiJson> network_json(const State& state, const std::string& name) {
  if (!state.network.networks.contains(name)) return std::nullopt;
  return network_row_json(state, NetworkHealth(state), name);
}

ApiJson services_json(const State& state) {
  const NetworkHealth health(state);
  ApiJson list = ApiJson::array();
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      list.push_back(service_row_json(state, health, {stack, name}));
    }
  }
  return {{"services", std::move(list)}};
}

std::optional<ApiJson> service_json(const State& state, const std::string& id) {
  const std::size_t dot = id.find('.');  // Only the service's name can contain dots.
  if (dot == std::string::npos) return std::nullopt;
  const ServiceKey key{id.substr(0, dot), id.substr(dot + 1)};
  if (find_spec(state, {key.stack, key.service, 0}) == nullptr) return std::nullopt;
  return service_row_json(state, NetworkHealth(state), key);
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

ApiJson addresses_json(const container::Addresses& addresses) {
  ApiJson json = ApiJson::object();
  for (const auto& [network, address] : addresses) json[network] = ipv4_text(address);
  return json;
}

const char* port_mode_name(const container::PublishedPort& port) {
  return port.mode == container::PortMode::ingress ? "ingress" : "host";
}

}  // namespace drivers
