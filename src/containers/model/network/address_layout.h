#pragma once

#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "containers/model/network/ipv4.h"
#include "containers/model/network/network_state.h"

namespace container {

// The fixed addresses and interface names of the cluster network. Running containers and nodes of
// other releases depend on them. docs/internals/network.md has a diagram.

/// The first addresses of every subnet are local to each node and never cross the tunnel: Docker's
/// gateway, the router, and addresses for containers that were started outside of Clouduler.
inline constexpr std::uint32_t kLocalPrefix = 28;
inline constexpr std::uint32_t kLocalAddresses = 16;

inline Subnet local_block(const Subnet& subnet) {
  return {subnet.first, kLocalPrefix};
}
inline Ipv4 gateway_address(const Subnet& subnet) {
  return subnet.first + 1;
}
/// Also the address of the network's DNS server.
inline Ipv4 router_address(const Subnet& subnet) {
  return subnet.first + 2;
}

/// Each router has an address in this range, which only routers see.
inline constexpr Subnet kTunnelRange{make_ipv4(240, 0, 0, 0), 5};

inline Ipv4 tunnel_address(core::NodeId node) {
  return kTunnelRange.first + static_cast<Ipv4>(core::raw(node) % kTunnelRange.size());
}

/// The link between a host and its router, which carries ingress traffic.
inline constexpr Subnet kUplink{make_ipv4(169, 254, 84, 20), 30};
inline constexpr Ipv4 kUplinkHost = kUplink.first + 1;
inline constexpr Ipv4 kUplinkRouter = kUplink.first + 2;

/// The temporary link through which test packets arrive at a host as if from another machine.
inline constexpr Subnet kProbeLink{make_ipv4(169, 254, 84, 24), 30};
inline constexpr const char* kProbeInterface = "cld-probe";

// Bits of the host's conntrack marks and packet marks. They differ from each other, because some
// firewalls copy one mark to the other.
inline constexpr std::uint32_t kIngressFlowMark = 1U << 24;  // The flow uses an ingress port.
inline constexpr std::uint32_t kRoutedFlowMark = 1U << 25;   // It passes through the router.
inline constexpr std::uint32_t kToRouterMark = 1U << 26;     // A request packet of such a flow.
inline constexpr std::uint32_t kFromRouterMark = 1U << 27;   // A reply packet of such a flow.

inline constexpr const char* kUplinkOnHost = "cld-router";
inline constexpr const char* kUplinkInRouter = "uplink";
inline constexpr const char* kTunnelInterface = "cld-tunnel";

// The interfaces of a network. Each name is a prefix followed by the subnet's address.
inline constexpr const char* kBridgePrefix = "cldb-";  // Docker's bridge.
/// Docker's bridge for a network that has its compose name. Firewalls match Docker's by `br-*`.
inline constexpr const char* kNamedBridgePrefix = "br-cld";
inline constexpr const char* kPortPrefix = "cldp-";   // The router's port on that bridge.
inline constexpr const char* kRouterPrefix = "net-";  // The other end of the port.

std::string interface_name(const char* prefix, const Subnet& subnet);

/// The network's name followed by its subnet's address, such as `shop_default.0a540000`.
std::string qualified_network_name(const std::string& name, const Subnet& subnet);

/// Docker's name of a cluster network: the compose name, or else the qualified name. The latter
/// lets a single-node network of the same name exist too, which a rolling update needs.
std::string docker_network_name(const std::string& name, const NetworkRow& network);

}  // namespace container
