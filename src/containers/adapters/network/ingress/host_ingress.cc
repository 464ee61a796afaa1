#include "containers/adapters/network/ingress/host_ingress.h"

#include <algorithm>

#include "containers/adapters/network/connections.h"
#include "containers/adapters/network/firewall.h"
#include "containers/adapters/network/ingress/uplink_routing.h"
#include "containers/adapters/network/router_links.h"

namespace adapters::network {
namespace {

using container::IngressPort;

std::vector<IngressPort> udp_ports_of(std::vector<IngressPort> ports) {
  std::erase_if(ports, [](const IngressPort& port) { return !port.is_udp; });
  return ports;
}

core::Result<std::vector<container::Ipv4>> list_host_addresses() {
  TRY(const Links links, list_links());
  std::vector<container::Ipv4> addresses;
  for (const auto& [name, link] : links) {
    for (const std::string& text : link.addresses) {
      if (const auto address = container::parse_subnet(text)) addresses.push_back(address->first);
    }
  }
  return addresses;
}

}  // namespace

void HostIngress::reset() {
  rules_.open(ChangeWatch::Of::rules);
  routing_.open(ChangeWatch::Of::routing);
  is_fresh_ = has_udp_changes_ = true;
}

core::Result<void> HostIngress::sync(const container::NetworkPlan& plan, const Words& blocked,
                                     bool checks_all) {
  // Marked packets must have their route before the table marks any.
  const bool has_proxy_changed = plan.has_proxy != has_proxy_;
  if (routing_.take_change() || checks_all || has_proxy_changed) {
    TRY_VOID(sync_uplink_routing(plan.has_proxy));
  }
  const bool may_be_flushed = rules_.take_change() || is_fresh_;
  if (may_be_flushed) has_docker_nftables_ = has_docker_nftables();
  std::vector<IngressPort> ports;
  for (const IngressPort& port : plan.ingress) {
    if (std::ranges::count(blocked, text_of(port)) > 0) continue;
    ports.push_back(port);
    if (has_docker_nftables_) ports.back().direct.clear();
  }
  Words internal = internal_bridges_;
  if (may_be_flushed || checks_all) {
    TRY(internal, find_internal_bridges());
  }
  if (may_be_flushed || ports != ports_ || plan.subnets != subnets_ ||
      internal != internal_bridges_ || has_proxy_changed) {
    TRY_VOID(load_rules(host_rules(plan.subnets, ports, internal, plan.has_proxy)));
    has_proxy_ = plan.has_proxy;
    internal_bridges_ = std::move(internal);
    (void)rules_.take_change();
    // Someone may have flushed the rules between the two calls above.
    is_fresh_ = !run_tool({"nft", "list", "chain", container::kRulesTable, "guard"});
    // A flow that began while the table was missing ends at the socket that holds its port.
    const std::vector<IngressPort> udp_ports = udp_ports_of(ports);
    has_udp_changes_ = has_udp_changes_ || udp_ports != udp_ports_of(ports_) ||
                       (may_be_flushed && !udp_ports.empty());
    has_lost_backends_ = has_lost_backends_ ||
                         !std::ranges::includes(ingress_backends(ports), ingress_backends(ports_));
    had_ports_ = had_ports_ || !ports.empty() || plan.has_proxy;
    ports_ = std::move(ports);
    subnets_ = plan.subnets;
    return allow_ingress();
  }
  return checks_all ? allow_ingress() : core::Result<void>();
}

core::Result<void> HostIngress::end_stale_flows(const container::NetworkPlan& plan,
                                                bool has_lost_addresses) {
  // Listing the flows takes time on a busy host.
  if (!has_udp_changes_ && !has_lost_backends_ && !(has_lost_addresses && had_ports_)) return {};
  TRY(const auto addresses, list_host_addresses());
  TRY(auto flows, list_flows(has_udp_changes_ ? 0 : container::kIngressFlowMark));
  TRY_VOID(end_flows(stale_host_flows(plan, ports_, addresses, std::move(flows))));
  has_udp_changes_ = has_lost_backends_ = false;
  return {};
}

core::Result<void> HostIngress::remove() {
  TRY_VOID(remove_host_rules());
  return remove_uplink_routing();
}

}  // namespace adapters::network
