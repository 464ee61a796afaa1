#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/network/ipv4.h"
#include "containers/model/spec/service_spec.h"

namespace container {

// The replicated state of the cluster network (decision 43). Stored: fields are only ever appended.

/// The `network.*` settings. The defaults are those of an upgraded cluster.
struct NetworkSettings {
  bool is_enabled = false;          // Stacks that are deployed from now on use the cluster network.
  bool is_ingress_default = false;  // The mode of published ports that name none.
  Subnet range{make_ipv4(10, 84, 0, 0), 14};  // New networks take their subnets from this range.
  std::uint32_t subnet_prefix = 22;           // A network that needs more addresses gets more.
  std::uint16_t tunnel_port = 8422;           // UDP.
  std::uint32_t mtu = 0;  // Inside the tunnel. 0: derived from the nodes' links.
  Ipv4 floating_ip = 0;   // 0: none.
  bool operator==(const NetworkSettings&) const = default;
};

struct ServiceKey {
  std::string stack;
  std::string service;
  auto operator<=>(const ServiceKey&) const = default;
};

/// The addresses of one run, by the name of the cluster network.
using Addresses = std::map<std::string, Ipv4>;

/// A network that spans all nodes. It exists while it is standalone, a stack uses it, or a run that
/// may still be running has an address in it.
struct NetworkRow {
  Subnet subnet;
  bool is_internal = false;
  bool is_standalone = false;  // Created by an operator instead of a stack.
  Texts labels = {};
  Texts driver_options = {};
  Ipv4 last_assigned = 0;  // The search for a free address starts after this one.
  std::map<ServiceKey, Ipv4> virtual_ips = {};
  bool has_compose_name = false;  // See docker_network_name(). Fixed when the row is created.
  bool operator==(const NetworkRow&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 7;
};

/// The node that may have the floating IP on an interface.
struct FloatingIpRow {
  core::NodeId holder{};  // 0: no node.
  Ipv4 address = 0;       // Differs from the setting until the holder has released it.
  core::Index version{};  // The entry that last changed this row.
  bool is_withdrawn = false;
  std::uint64_t fence_timeout_ms = 0;  // The holder's, once that node has been removed.
  bool operator==(const FloatingIpRow&) const = default;
};

/// A network that had its compose name in Docker. Docker still has it if a foreign container uses
/// it.
struct RemovedNetwork {
  std::string name;
  Subnet subnet;
  bool operator==(const RemovedNetwork&) const = default;
};

struct NetworkState {
  NetworkSettings settings;
  core::Index settings_version{};
  std::map<std::string, NetworkRow> networks;
  Ipv4 last_subnet = 0;  // The search for a free subnet starts after this address.
  /// Nodes that missed two probes, with the entry that recorded it.
  std::map<core::NodeId, core::Index> suspects;
  /// Nodes that are unreachable because they announced a shutdown, with that entry.
  std::map<core::NodeId, core::Index> stopping;
  FloatingIpRow floating;
  std::vector<RemovedNetwork> removed = {};  // The most recent ones, oldest first.
  bool operator==(const NetworkState&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 7;
};

/// A route of a node's main routing table.
struct HostRoute {
  Subnet destination;
  bool is_on_link = false;  // It has no gateway.
  auto operator<=>(const HostRoute&) const = default;
};

/// The result of the holder's check that no other machine uses the floating IP.
struct FloatingIpReport {
  Ipv4 address = 0;       // 0: this node is not the holder, or has no result yet.
  std::string user = {};  // The hardware address of the other machine. Empty: there is none.
  bool operator==(const FloatingIpReport&) const = default;
};

/// What a node reports about its part of the cluster network. All fields are empty until the node
/// has checked its host.
struct NodeNetwork {
  std::string public_key = {};  // WireGuard's, in base64. Empty unless the host has all it needs.
  std::string missing = {};     // What the host lacks, as a sentence with the remedy.
  std::string problem = {};     // Why the last attempt to configure the host failed.
  std::uint32_t link_mtu = 0;   // The smallest MTU of the routes to the other nodes. 0: unknown.
  std::vector<HostRoute> routes = {};        // At most kMaxReportedRoutes.
  std::vector<core::NodeId> unreached = {};  // Nodes that do not respond through the tunnel.
  Words blocked_ports = {};        // Ingress ports that a program on the host listens on: `80/tcp`.
  FloatingIpReport floating = {};  // From feature::kComposeParity.
  bool operator==(const NodeNetwork&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 7;
};

inline constexpr std::size_t kMaxReportedRoutes = 256;

}  // namespace container
