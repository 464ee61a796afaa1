#include "sim/containers/network/data_path.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/reconcile/labels.h"

namespace sim {

using container::Ipv4;
using container::LocalNetwork;
using container::NetworkPlan;
using container::TunnelPeer;

namespace {

bool lists(const std::vector<Ipv4>& addresses, Ipv4 address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

const TunnelPeer* peer_with(const NetworkPlan& plan, Ipv4 address) {
  const auto found = std::ranges::find_if(
      plan.peers, [address](const TunnelPeer& peer) { return lists(peer.addresses, address); });
  return found == plan.peers.end() ? nullptr : &*found;
}

/// The network of the address, if the router has rules for it and a port on its bridge.
const LocalNetwork* attached_network(const MachineNetwork& host, Ipv4 address) {
  for (const LocalNetwork& network : host.rules().networks) {
    if (network.subnet.contains(address) && host.is_attached(network.subnet)) return &network;
  }
  return nullptr;
}

}  // namespace

std::string text_of(const Interface& interface) {
  return fmt::format("{} of epoch {} on node {} ({} in {})", text_of(interface.run.instance),
                     interface.run.epoch, core::raw(interface.host->node()),
                     container::ipv4_text(interface.endpoint.address), interface.endpoint.network);
}

DataPath::DataPath(const ContainerHosts& hosts, Links links) : links_(links) {
  for (const auto& host : hosts) {
    if (host->is_suspended()) continue;
    for (const SimMachine::Span& span : host->machine().spans()) {
      if (span.ended || span.endpoints.empty()) continue;
      const container::Run run = container::from_labels(span.config.labels).run;
      for (const SimMachine::Endpoint& endpoint : span.endpoints) {
        interfaces_.push_back({&host->network(), run, span.id, endpoint});
      }
    }
  }
}

DataPath::Receivers DataPath::send(const Interface& from, Ipv4 to) const {
  const MachineNetwork& host = *from.host;
  const container::Subnet& subnet = from.endpoint.subnet;
  const Ipv4 source = from.endpoint.address;
  Receivers receivers;
  deliver(host, subnet, to, receivers);  // The bridge needs no router.
  const LocalNetwork* network = attached_network(host, source);
  if (network == nullptr || network->subnet != subnet || !lists(network->addresses, source)) {
    return receivers;
  }
  const auto& virtual_ips = host.rules().virtual_ips;
  const auto balanced = std::ranges::find(virtual_ips, to, &container::VirtualIp::address);
  if (balanced == virtual_ips.end()) {
    if (subnet.contains(to)) route(host, source, to, receivers);
    return receivers;
  }
  for (const Ipv4 backend : balanced->backends) {
    if (subnet.contains(backend)) route(host, source, backend, receivers);
  }
  return receivers;
}

DataPath::Receivers DataPath::send_to_port(const MachineNetwork& host, std::uint16_t port,
                                           bool is_udp) const {
  Receivers receivers;
  for (const container::IngressPort& one : host.rules().ingress) {
    if (one.published != port || one.is_udp != is_udp) continue;
    for (const Ipv4 backend : one.backends) {
      route(host, container::tunnel_address(host.node()), backend, receivers);
    }
  }
  return receivers;
}

void DataPath::route(const MachineNetwork& host, Ipv4 source, Ipv4 to, Receivers& receivers) const {
  if (const LocalNetwork* local = attached_network(host, to);
      local != nullptr && lists(local->addresses, to)) {
    return deliver(host, local->subnet, to, receivers);
  }
  const TunnelPeer* peer = peer_with(host.tunnel(), to);
  if (peer == nullptr || peer_with(host.rules(), to) == nullptr) return;
  const MachineNetwork* other = host.tunnel_end(peer->node);
  if (other == nullptr || (links_ == Links::real && !host.has_link_to(*other))) return;
  const LocalNetwork* remote = attached_network(*other, to);
  if (remote == nullptr || !admits(*other, host.node(), source)) return;
  if (remote->subnet.contains(source) || container::kTunnelRange.contains(source)) {
    deliver(*other, remote->subnet, to, receivers);
  }
}

void DataPath::deliver(const MachineNetwork& host, const container::Subnet& bridge, Ipv4 to,
                       Receivers& receivers) const {
  for (const Interface& one : interfaces_) {
    if (one.host == &host && one.endpoint.address == to && one.endpoint.subnet == bridge) {
      receivers.insert(&one);
    }
  }
}

bool DataPath::admits(const MachineNetwork& host, core::NodeId peer, Ipv4 source) {
  const auto is_allowed = [&](const TunnelPeer& one) {
    return one.node == peer &&
           (source == container::tunnel_address(peer) || lists(one.addresses, source));
  };
  const auto is_admitted = [&](const TunnelPeer& one) {
    return (source == container::tunnel_address(one.node) && !one.is_fenced) ||
           lists(one.addresses, source);
  };
  return std::ranges::any_of(host.tunnel().peers, is_allowed) &&
         std::ranges::any_of(host.rules().peers, is_admitted);
}

const container::NameView* DataPath::name_view(const Interface& client) {
  return find_view(client.host->rules().names, client.endpoint.address);
}

std::vector<Ipv4> DataPath::resolve(const Interface& client, const std::string& name) {
  const container::NameView* view = name_view(client);
  const auto* found =
      view == nullptr ? nullptr : look_up_name(client.host->rules().names, *view, name);
  return found == nullptr ? std::vector<Ipv4>() : *found;
}

}  // namespace sim
