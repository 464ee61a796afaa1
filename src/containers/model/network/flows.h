#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "containers/model/network/network_plan.h"

namespace container {

// The kernel keeps each flow on its backend until the flow's conntrack entry is deleted. These
// functions find the entries that a plan has made wrong.

inline constexpr std::uint8_t kIcmpProtocol = 1;
inline constexpr std::uint8_t kTcpProtocol = 6;
inline constexpr std::uint8_t kUdpProtocol = 17;

/// A conntrack entry.
struct Flow {
  std::uint8_t protocol = 0;
  Ipv4 client = 0;
  Ipv4 server = 0;                // The address that the client chose.
  Ipv4 backend = 0;               // The address that replies come from.
  std::uint16_t client_port = 0;  // Of a ping: its ID.
  std::uint16_t server_port = 0;
  bool is_established = false;  // An open TCP connection.
  bool is_ingress = false;      // It has kIngressFlowMark.
  // The other fields of the replies, before their addresses are translated back.
  Ipv4 shown_client = 0;
  std::uint16_t shown_client_port = 0;  // Of a ping: its ID.
  std::uint16_t backend_port = 0;
  bool is_closed = false;  // A TCP connection that has ended.
  bool operator==(const Flow&) const = default;
};

/// Parses the output of `conntrack -L -f ipv4`, and skips all lines that it does not understand.
std::vector<Flow> parse_flows(std::string_view listing);

/// The router's flows to a backend that is gone, and its UDP flows to a backend that no longer gets
/// traffic while another one does.
std::vector<Flow> stale_router_flows(const NetworkPlan& plan, std::vector<Flow> flows);

/// The backends of all `ports`.
std::set<Ipv4> ingress_backends(const std::vector<IngressPort>& ports);

/// As stale_router_flows(), for the host's flows through ingress ports. Also returns:
/// - The UDP flows of ports that were closed, and those that reached one of the `host_addresses`
///   before their port was opened.
/// - The closed connections of a backend that has left load balancing. Docker would delete them by
///   the client's port when the container stops, and so break new connections from those ports.
std::vector<Flow> stale_host_flows(const NetworkPlan& plan,
                                   const std::vector<IngressPort>& open_ports,
                                   const std::vector<Ipv4>& host_addresses,
                                   std::vector<Flow> flows);

}  // namespace container
