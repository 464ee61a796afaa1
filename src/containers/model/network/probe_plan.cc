#include "containers/model/network/probe_plan.h"

#include <map>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/name_views.h"
#include "containers/model/network/network_plan.h"

namespace container {
namespace {

// Keeps a check within a few seconds, however many stacks a node has.
constexpr std::size_t kMaxProbeSample = 8;

template <class T>
std::vector<T> even_sample(const std::vector<T>& all) {
  if (all.size() <= kMaxProbeSample) return all;
  std::vector<T> sample;
  sample.reserve(kMaxProbeSample);
  for (std::size_t i = 0; i < kMaxProbeSample; ++i) {
    sample.push_back(all[i * (all.size() - 1) / (kMaxProbeSample - 1)]);
  }
  return sample;
}

/// One container for each network.
std::vector<ProbedContainer> probed_containers(const State& state, core::NodeId self) {
  std::map<std::string, ProbedContainer> by_network;
  for (const auto& [key, row] : state.instances) {
    if (row.node != self || row.seen.state != RunState::running) continue;
    const ServiceKey service{key.stack, key.service};
    for (const auto& [name, address] : row.addresses) {
      const NetworkRow& network = state.network.networks.at(name);
      const auto virtual_ip = network.virtual_ips.find(service);
      if (by_network.contains(name) && virtual_ip == network.virtual_ips.end()) continue;
      const Words names = service_names(state.stacks.at(key.stack).spec, service, name);
      by_network[name] = {
          .instance = text_of(key),
          .address = address,
          .dns_server = router_address(network.subnet),
          .name = names.empty() ? "" : names.front(),
          .virtual_ip = virtual_ip == network.virtual_ips.end() ? 0 : virtual_ip->second};
    }
  }
  std::vector<ProbedContainer> all;
  all.reserve(by_network.size());
  for (auto& [name, one] : by_network) all.push_back(std::move(one));
  return all;
}

}  // namespace

ProbePlan plan_probes(const State& state, const NetworkPlan& plan) {
  std::vector<ProbedPort> ports;
  for (const IngressPort& port : plan.ingress) {
    if (port.is_udp || port.backends.empty()) continue;
    ports.push_back({port.published, port.backends.front(), port.target});
  }
  std::vector<ProbedTunnel> tunnels;
  for (const TunnelPeer& peer : plan.peers) {
    const NodeRow& node = state.nodes.at(peer.node);
    if (node.is_reachable) tunnels.push_back({node.name, tunnel_address(peer.node)});
  }
  return {.containers = even_sample(probed_containers(state, plan.node)),
          .ports = even_sample(ports),
          .tunnels = std::move(tunnels),
          .tunnel_port = plan.tunnel_port,
          .mtu = plan.mtu};
}

}  // namespace container
