#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/network/ipv4.h"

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
  bool operator==(const IngressPort&) const = default;
};

struct NameRecord {
  std::string name;  // In lower case; only letters, digits, '.', '-' and '_'.
  Ipv4 address = 0;
  bool operator==(const NameRecord&) const = default;
};

/// One DNS server, which has the names of one network. A container with several networks queries a
/// chain of views, so the names of a network that many stacks share are stored only once.
struct NameView {
  std::string key;                    // Identifies the view across plans and daemon restarts.
  bool forwards = false;              // The end of the chain forwards to the upstream servers.
  std::vector<std::string> upstream;  // IP addresses. Empty: the host's servers.
  std::vector<Ipv4> clients;          // Those that query this view first.
  std::vector<NameRecord> records;
  /// The names that are never passed on, in ascending order. Includes those of services that have
  /// no record at the moment, which must not resolve to a service on another network.
  std::vector<std::string> names = {};
  std::string next = {};  // The view that gets all other queries; empty: the chain ends here.
  bool operator==(const NameView&) const = default;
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
  std::vector<NameView> views;  // Each comes after its `next`.
  bool operator==(const NetworkPlan&) const = default;
};

/// Plans the network of node `self`. A node that is not a member gets an empty plan.
NetworkPlan plan_network(const State& state, core::NodeId self);

/// The addresses that the plan delivers packets to, in ascending order.
std::vector<Ipv4> routed_addresses(const NetworkPlan& plan);

/// The host part of a node's HOST:PORT address, without brackets.
std::string host_of_address(const std::string& address);

}  // namespace container
