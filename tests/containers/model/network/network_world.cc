#include "tests/containers/model/network/network_world.h"

#include <utility>

#include "containers/model/network/network_settings.h"

namespace tests {

using namespace container;

NetworkWorld::NetworkWorld(std::uint32_t nodes, std::uint32_t level) : ContainerWorld(nodes) {
  upgrade(level);
  change_settings([](NetworkSettings& settings) { settings = new_cluster_network_settings(); });
  for (std::uint32_t node = 1; node <= nodes; ++node) {
    change_facts(node, [](NodeFacts& facts) {
      facts.network.public_key = "key-" + facts.hostname;
      facts.network.routes = {{.destination = subnet("192.0.2.0/24"), .is_on_link = true}};
    });
  }
}

void NetworkWorld::change_settings(const std::function<void(NetworkSettings&)>& change) {
  NetworkSettings settings = state().network.settings;
  change(settings);
  apply(SetNetworkSettings{.settings = settings, .seen = state().network.settings_version});
}

void NetworkWorld::change_facts(std::uint32_t node, const std::function<void(NodeFacts&)>& change) {
  NodeFacts changed = state().nodes.at(core::NodeId{node}).facts;
  change(changed);
  apply(DescribeNode{.life = life(node), .facts = changed});
}

void NetworkWorld::use_small_subnets() {
  change_settings([](NetworkSettings& settings) {
    settings.range = subnet("10.84.0.0/24");
    settings.subnet_prefix = 27;
  });
}

void NetworkWorld::report(const std::string& instance, RunState state) {
  Seen seen;
  seen.state = state;
  const auto node = static_cast<std::uint32_t>(core::raw(row(instance).node));
  apply(ReportInstances{.life = life(node), .reports = {{run_of(instance), seen}}});
}

Run NetworkWorld::start(const std::string& instance, std::uint32_t node) {
  Run placed = place(instance, node);
  report(instance, RunState::running);
  return placed;
}

void NetworkWorld::confirm(const Run& run) {
  const LeavingRow& leaving = state().leaving.at(run);
  apply(ConfirmStopped{.life = life(static_cast<std::uint32_t>(core::raw(leaving.node))),
                       .run = run,
                       .withdrawn = leaving.withdrawn});
}

const NetworkRow& NetworkWorld::network(const std::string& name) const {
  return state().network.networks.at(name);
}

bool NetworkWorld::has_network(const std::string& name) const {
  return state().network.networks.contains(name);
}

Ipv4 NetworkWorld::address(const std::string& instance, const std::string& network) const {
  const Addresses& addresses = row(instance).addresses;
  return addresses.at(network.empty() && !addresses.empty() ? addresses.begin()->first : network);
}

Ipv4 ip(const std::string& text) {
  return parse_ipv4(text).value();
}

Subnet subnet(const std::string& text) {
  return parse_subnet(text).value();
}

ServiceSpec networked(const std::string& name, std::uint32_t replicas, const Words& networks) {
  ServiceSpec spec = service(name);
  spec.replicas = replicas;
  for (const std::string& key : networks) spec.networks.push_back({.network = key, .aliases = {}});
  return spec;
}

StackSpec parsed_stack(std::vector<ServiceSpec> services) {
  StackSpec spec = stack(std::move(services));
  for (const auto& [name, one] : spec.services) {
    for (const NetworkUse& use : one.networks) spec.networks.try_emplace(use.network);
  }
  return spec;
}

StackSpec cluster_stack(std::vector<ServiceSpec> services) {
  StackSpec spec = parsed_stack(std::move(services));
  for (auto& [key, network] : spec.networks) network.is_cluster = true;
  return spec;
}

PublishedPort published(std::uint16_t port, PortMode mode) {
  return {.host_ip = "", .host_port = port, .container_port = 8080, .mode = mode};
}

DeployStack deploying(const std::string& name, StackSpec spec) {
  return {.name = name, .spec = std::move(spec), .source = "", .variables = {}};
}

}  // namespace tests
