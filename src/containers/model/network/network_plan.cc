#include "containers/model/network/network_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/core/url.h"
#include "containers/model/network/backends.h"
#include "containers/model/network/host_routes.h"
#include "containers/model/network/name_views.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/state.h"

namespace container {
namespace {

class NetworkPlanner {
 public:
  NetworkPlanner(const State& state, core::NodeId self)
      : state_(state), self_(self), health_(state) {}

  NetworkPlan run() {
    const NodeNetwork& facts = state_.nodes.at(self_).facts.network;
    plan_.node = self_;
    plan_.public_key = facts.public_key;
    plan_.tunnel_port = state_.network.settings.tunnel_port;
    plan_.mtu = tunnel_mtu(state_);
    plan_.has_proxy = state_.https.settings.is_enabled;
    for (const auto& [name, network] : state_.network.networks) {
      if (find_conflicting_route(state_, state_.nodes.at(self_), network.subnet) != nullptr)
        continue;
      plan_.subnets.push_back(network.subnet);
    }
    for (const auto& [key, row] : state_.instances) add_run(row.node, row.addresses);
    for (const auto& [run, row] : state_.leaving) add_run(row.node, row.addresses);
    for (const auto& [key, row] : state_.instances) {
      if (row.node == self_) add_local_instance(key, row);
    }
    add_peers();
    add_local_networks();
    add_ingress();
    plan_.names = plan_names(state_, health_, self_);
    plan_.probes = plan_probes(state_, plan_);
    return std::move(plan_);
  }

 private:
  void add_run(core::NodeId node, const Addresses& addresses) {
    for (const auto& [network, address] : addresses) {
      (node == self_ ? local_[network] : remote_[node]).insert(address);
    }
  }

  void add_local_instance(const InstanceKey& key, const InstanceRow& row) {
    const StackSpec& stack = state_.stacks.at(key.stack).spec;
    for (const PublishedPort& port : stack.services.at(key.service).ports) {
      if (port.mode != PortMode::ingress) docker_ports_.insert(host_port_text(port));
    }
    if (!stack.behavior().has_local_ingress) return;
    for (const auto& [network, address] : row.addresses) {
      const auto& virtual_ips = state_.network.networks.at(network).virtual_ips;
      const auto own = virtual_ips.find({key.stack, key.service});
      if (own != virtual_ips.end()) plan_.shown_addresses[address] = own->second;
    }
  }

  void add_peers() {
    for (const auto& [id, node] : state_.nodes) {
      if (id == self_ || node.facts.network.public_key.empty()) continue;
      TunnelPeer peer{.node = id,
                      .public_key = node.facts.network.public_key,
                      .host = host_of_address(node.facts.address),
                      .is_fenced = health_.is_fenced(id),
                      .addresses = {}};
      if (!peer.is_fenced) peer.addresses.assign(remote_[id].begin(), remote_[id].end());
      plan_.peers.push_back(std::move(peer));
    }
  }

  void add_local_networks() {
    for (const auto& [name, addresses] : local_) {
      const NetworkRow& network = state_.network.networks.at(name);
      plan_.networks.push_back({network.subnet, {addresses.begin(), addresses.end()}});
      for (const auto& [service, address] : network.virtual_ips) {
        plan_.virtual_ips.push_back(
            {address, serving_addresses(backends_of(state_, health_, service), name)});
      }
    }
  }

  void add_ingress() {
    for (const auto& [stack, row] : state_.stacks) {
      for (const auto& [name, service] : row.spec.services) {
        if (!service.ports.empty()) add_ingress_of({stack, name}, row.spec);
      }
    }
  }

  /// The network of the default route in the service's containers, which Docker chooses by name.
  /// Empty: all its networks are internal.
  std::string gateway_network(const ServiceKey& key, const StackSpec& stack) const {
    std::set<std::string> names;
    for (const NetworkUse& use : stack.services.at(key.service).networks) {
      const std::string name = network_name(stack, key.stack, use.network);
      if (!is_cluster_network(stack, use) || !state_.network.networks.at(name).is_internal) {
        names.insert(name);
      }
    }
    return names.empty() ? "" : *names.begin();
  }

  void add_ingress_of(const ServiceKey& key, const StackSpec& stack) {
    // Replies to a client's own address take the default route, so they must have come that way.
    const std::string gateway =
        stack.behavior().has_local_ingress ? gateway_network(key, stack) : "";
    std::vector<Ipv4> addresses;
    std::vector<Ipv4> direct;
    for (const Backend& backend : backends_of(state_, health_, key)) {
      if (!backend.gets_traffic()) continue;
      const auto own = backend.addresses->find(gateway);
      const bool is_direct = backend.node == self_ && own != backend.addresses->end();
      addresses.push_back((is_direct ? own : backend.addresses->begin())->second);
      if (is_direct) direct.push_back(own->second);
    }
    for (const PublishedPort& port : stack.services.at(key.service).ports) {
      if (port.mode != PortMode::ingress || docker_ports_.contains(host_port_text(port))) continue;
      plan_.ingress.push_back(
          {.is_udp = port.protocol == "udp",
           .published = port.host_port,
           .target = port.container_port,
           .backends = addresses,
           .direct = direct,
           .has_ipv6 = stack.behavior().has_local_ingress && port.host_ip.empty()});
    }
  }

  const State& state_;
  const core::NodeId self_;
  const NetworkHealth health_;
  std::map<std::string, std::set<Ipv4>> local_;
  std::map<core::NodeId, std::set<Ipv4>> remote_;
  std::set<std::string> docker_ports_;  // In host mode on this node. They take precedence.
  NetworkPlan plan_;
};

}  // namespace

NetworkPlan plan_network(const State& state, core::NodeId self) {
  if (state.network.networks.empty() || !state.nodes.contains(self)) return {};
  return NetworkPlanner(state, self).run();
}

std::vector<Ipv4> routed_addresses(const NetworkPlan& plan) {
  std::vector<Ipv4> all;
  for (const LocalNetwork& network : plan.networks) {
    all.insert(all.end(), network.addresses.begin(), network.addresses.end());
  }
  for (const TunnelPeer& peer : plan.peers) {
    all.insert(all.end(), peer.addresses.begin(), peer.addresses.end());
  }
  std::ranges::sort(all);
  return all;
}

std::string text_of(const IngressPort& port) {
  return std::to_string(port.published) + (port.is_udp ? "/udp" : "/tcp");
}

std::string host_of_address(const std::string& address) {
  return std::string(core::split_address(address).host);
}

}  // namespace container
