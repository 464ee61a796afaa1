#include "containers/model/network/flows.h"

#include <algorithm>
#include <map>
#include <optional>

#include "base/core/encoding/number.h"
#include "containers/model/network/address_layout.h"

namespace container {
namespace {

/// The text after `key`, up to the next space.
std::string_view flow_field(std::string_view line, std::string_view key) {
  const std::size_t at = line.find(key);
  if (at == std::string_view::npos) return "";
  line.remove_prefix(at + key.size());
  return line.substr(0, line.find(' '));
}

template <class Number>
Number flow_number(std::string_view line, std::string_view key) {
  return core::parse_number<Number>(flow_field(line, key)).value_or(0);
}

/// A line has the protocol's name and number, and then the fields of both directions.
std::optional<Flow> parse_flow(std::string_view line) {
  const std::size_t reply = line.rfind(" src=");
  if (reply == std::string_view::npos) return std::nullopt;
  const auto client = parse_ipv4(flow_field(line, " src="));
  const auto server = parse_ipv4(flow_field(line, " dst="));
  const auto backend = parse_ipv4(flow_field(line.substr(reply), " src="));
  const auto shown_client = parse_ipv4(flow_field(line.substr(reply), " dst="));
  if (!client || !server || !backend || !shown_client) return std::nullopt;
  const auto protocol =
      flow_number<std::uint8_t>(line.substr(line.find_first_not_of(' ', line.find(' '))), "");
  const auto has_state = [&](std::string_view state) {
    return protocol == kTcpProtocol && line.find(state) != std::string_view::npos;
  };
  return Flow{.protocol = protocol,
              .client = *client,
              .server = *server,
              .backend = *backend,
              .client_port =
                  flow_number<std::uint16_t>(line, protocol == kIcmpProtocol ? " id=" : " sport="),
              .server_port = flow_number<std::uint16_t>(line, " dport="),
              .is_established = has_state(" ESTABLISHED "),
              .is_ingress = (flow_number<std::uint32_t>(line, " mark=") & kIngressFlowMark) != 0,
              .shown_client = *shown_client,
              .shown_client_port = flow_number<std::uint16_t>(
                  line.substr(reply), protocol == kIcmpProtocol ? " id=" : " dport="),
              .backend_port = flow_number<std::uint16_t>(line.substr(reply), " sport="),
              .is_closed = has_state(" TIME_WAIT ") || has_state(" CLOSE ")};
}

/// UDP has no end of a connection after which the client would get another backend.
bool should_move(const Flow& flow, const std::vector<Ipv4>& backends) {
  return flow.protocol == kUdpProtocol && !backends.empty() &&
         std::ranges::count(backends, flow.backend) == 0;
}

}  // namespace

std::vector<Flow> parse_flows(std::string_view listing) {
  std::vector<Flow> flows;
  while (!listing.empty()) {
    const std::string_view line = listing.substr(0, listing.find('\n'));
    if (const auto flow = parse_flow(line)) flows.push_back(*flow);
    listing.remove_prefix(std::min(listing.size(), line.size() + 1));
  }
  return flows;
}

std::vector<Flow> stale_router_flows(const NetworkPlan& plan, std::vector<Flow> flows) {
  const std::vector<Ipv4> routed = routed_addresses(plan);
  std::map<Ipv4, const VirtualIp*> virtual_ips;
  for (const VirtualIp& one : plan.virtual_ips) virtual_ips[one.address] = &one;
  std::erase_if(flows, [&](const Flow& flow) {
    const auto is_local = [&flow](const LocalNetwork& network) {
      return local_block(network.subnet).contains(flow.server);
    };
    const bool ends_in_a_router =
        flow.server == flow.backend &&
        (kTunnelRange.contains(flow.server) || std::ranges::any_of(plan.networks, is_local));
    if (ends_in_a_router) return true;
    if (!std::ranges::binary_search(routed, flow.backend)) return false;
    const auto balanced = virtual_ips.find(flow.server);
    return balanced == virtual_ips.end() || !should_move(flow, balanced->second->backends);
  });
  return flows;
}

std::set<Ipv4> ingress_backends(const std::vector<IngressPort>& ports) {
  std::set<Ipv4> backends;
  for (const IngressPort& port : ports) backends.insert(port.backends.begin(), port.backends.end());
  return backends;
}

std::vector<Flow> stale_host_flows(const NetworkPlan& plan,
                                   const std::vector<IngressPort>& open_ports,
                                   const std::vector<Ipv4>& host_addresses,
                                   std::vector<Flow> flows) {
  const std::vector<Ipv4> routed = routed_addresses(plan);
  const std::set<Ipv4> backends = ingress_backends(open_ports);
  std::map<std::uint16_t, const IngressPort*> udp_ports;
  for (const IngressPort& port : open_ports) {
    if (port.is_udp) udp_ports[port.published] = &port;
  }
  std::erase_if(flows, [&](const Flow& flow) {
    if (flow.is_ingress && !std::ranges::binary_search(routed, flow.backend)) return false;
    if (flow.is_ingress && flow.is_closed) return backends.contains(flow.backend);
    // Earlier releases passed flows to the router's address. Only open connections still work.
    if (flow.backend == kUplinkRouter) return flow.is_established;
    if (flow.protocol != kUdpProtocol) return true;
    const auto port = udp_ports.find(flow.server_port);
    if (port == udp_ports.end()) return !flow.is_ingress;
    if (flow.is_ingress) return !should_move(flow, port->second->backends);
    return std::ranges::count(host_addresses, flow.server) == 0;
  });
  return flows;
}

}  // namespace container
