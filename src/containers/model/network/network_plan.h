#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/network/dns/name_plan.h"
#include "containers/model/network/ipv4.h"
#include "containers/model/network/probe_plan.h"

namespace container {

struct State;

/// Another node, as the tunnel sees it.
struct TunnelPeer {
  core::NodeId node{};
  std::string public_key;
  std::string host;             // An IP address or a host name.
  bool is_fenced = false;       // Only pings pass between the two routers.
  std::vector<Ipv4> addresses;  // Of the runs on that node, in ascending order. Empty if fenced.
  bool operator==(const TunnelPeer&) const = default;
};

/// A network with at least one run on this node.
struct LocalNetwork {
  Subnet subnet;
  std::vector<Ipv4> addresses;  // Of the runs on this node, in ascending order.
  bool operator==(const LocalNetwork&) const = default;
};

struct VirtualIp {
  Ipv4 address = 0;
  std::vector<Ipv4> backends;  // Empty: connections are refused.
  bool operator==(const VirtualIp&) const = default;
};

struct IngressPort {
  bool is_udp = false;
  std::uint16_t published = 0;
  std::uint16_t target = 0;
  std::vector<Ipv4> backends;  // Empty: connections are refused.
  /// The backends on this node that see the client's address, because the host reaches them
  /// without the router.
  std::vector<Ipv4> direct = {};
  bool has_ipv6 = false;
  bool operator==(const IngressPort&) const = default;
};

/// The complete network configuration of one node. A plan without subnets means that nothing is
/// installed on the host.
struct NetworkPlan {
  core::NodeId node{};
  std::string public_key;  // The key under which the other nodes currently know this node.
  std::uint16_t tunnel_port = 0;
  std::uint32_t mtu = 0;
  std::vector<Subnet> subnets;  // Of all cluster networks, except those in conflict with a route.
  std::vector<TunnelPeer> peers;
  std::vector<LocalNetwork> networks;
  std::vector<VirtualIp> virtual_ips;  // Of `networks`.
  std::vector<IngressPort> ingress;
  /// The virtual IP as which a run on this node appears to backends on the same node.
  std::map<Ipv4, Ipv4> shown_addresses;
  NamePlan names;
  ProbePlan probes;
  bool has_proxy = false;  // The HTTPS proxy may connect from the host to all routed addresses.
  bool operator==(const NetworkPlan&) const = default;
};

/// Plans the network of node `self`. A node that is not a member gets an empty plan.
NetworkPlan plan_network(const State& state, core::NodeId self);

/// The addresses that the plan delivers packets to, in ascending order.
std::vector<Ipv4> routed_addresses(const NetworkPlan& plan);

/// Such as `80/tcp`.
std::string text_of(const IngressPort& port);

/// The host part of a node's HOST:PORT address, without brackets.
std::string host_of_address(const std::string& address);

}  // namespace container
