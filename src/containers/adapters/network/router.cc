#include "containers/adapters/network/router.h"

#include <algorithm>
#include <chrono>

#include "containers/adapters/network/connections.h"
#include "containers/adapters/network/firewall.h"
#include "containers/adapters/network/probes/prober.h"
#include "containers/adapters/network/router_links.h"

namespace adapters::network {
namespace {

using container::NetworkPlan;

// Catches the changes that no watch reports, such as those made with iptables-legacy.
constexpr core::Time kFullCheckInterval = std::chrono::seconds(10);
constexpr core::Time kPingInterval = std::chrono::milliseconds(900);

bool has_same_links(const NetworkPlan& left, const NetworkPlan& right) {
  const auto subnet = &container::LocalNetwork::subnet;
  return left.mtu == right.mtu &&
         std::ranges::equal(left.networks, right.networks, {}, subnet, subnet);
}

}  // namespace

core::Result<ports::HostNetworkStatus> Router::apply(
    const PlanPtr& plan, const TunnelKey& key, const std::map<std::string, std::string>& endpoints,
    core::Time now) {
  if (const auto done = sync(plan, key, endpoints, now); !done) {
    namespace_ = 0;
    return std::unexpected(done.error());
  }
  return status_;
}

core::Result<void> Router::open_router() {
  TRY_VOID(ensure_router());
  host_links_.open(ChangeWatch::Of::links);
  ingress_.reset();
  TRY(const InNamespace inside, enter_router());
  router_links_.open(ChangeWatch::Of::links);
  router_rules_.open(ChangeWatch::Of::rules);
  probe_.open();
  return {};
}

core::Result<void> Router::sync(const PlanPtr& plan, const TunnelKey& key,
                                const std::map<std::string, std::string>& endpoints,
                                core::Time now) {
  const bool is_new = namespace_ == 0 || namespace_ != router_namespace_id();
  if (is_new) {
    // The old namespace and its tunnel, which has the UDP port, exist until these are closed.
    router_links_.close();
    router_rules_.close();
    probe_.close();
    TRY_VOID(open_router());
  }
  const bool checks_all = is_new || now - checked_ >= kFullCheckInterval;
  const bool host_changed = host_links_.take_change();
  const bool router_changed = router_links_.take_change();
  const bool checks_links =
      checks_all || host_changed || router_changed || !has_same_links(*plan, *plan_);
  const bool is_other = is_new || plan != plan_;

  const Words blocked_before = status_.blocked_ports;
  // First, because an old agent keeps a deleted namespace alive, and because the rules of an
  // earlier release pass queries to dnsmasq only until they are replaced.
  const auto agent = sync_agent(*plan, is_new || (is_other && plan->names != plan_->names), now);
  if (checks_links) {
    TRY(status_.attached, sync_links(*plan));
  }
  // Until the router has routes, it forwards nothing. A new router therefore gets its rules first.
  const bool lost_rules = router_rules_.take_change() || is_new;
  if (is_other || lost_rules) TRY_VOID(sync_router_rules(*plan, lost_rules));
  if (checks_links || plan->networks != plan_->networks || plan->subnets != plan_->subnets) {
    TRY_VOID(sync_routes(*plan));
  }
  const bool syncs_tunnel = checks_all || router_changed || key.public_key != public_key_ ||
                            plan->peers != plan_->peers || plan->tunnel_port != plan_->tunnel_port;
  if (syncs_tunnel) TRY_VOID(sync_tunnel(*plan, key, endpoints, status_.unreached));
  TRY_VOID(ingress_.sync(*plan, status_.blocked_ports, checks_links));
  if (is_new) stop_dnsmasq_servers();
  TRY_VOID(end_stale_flows(*plan, is_new));
  if (is_new || plan->probes != plan_->probes || status_.blocked_ports != blocked_before) {
    TRY_VOID(store_probes(plan->probes, status_.blocked_ports));
  }
  TRY_VOID(agent);  // Fencing and balancing do not depend on the agent.
  if (now - pinged_ >= kPingInterval) {
    probe_.ping(*plan);
    pinged_ = now;
  }
  status_.unreached = probe_.unreached();
  status_.silent = probe_.silent();
  if (checks_all) checked_ = now;
  namespace_ = router_namespace_id();
  plan_ = plan;
  public_key_ = key.public_key;
  return {};
}

core::Result<void> Router::sync_agent(const NetworkPlan& plan, bool has_new_names, core::Time now) {
  const std::vector<HeldPort> ports = claims_.to_hold(plan.ingress);
  const auto response = agent_.update(plan.names, has_new_names, upstream_, ports);
  // Without the agent, any of the ports may belong to another program.
  const auto blocked =
      claims_.find_blocked(plan.ingress, response ? response->in_use : ports, read_listeners, now);
  status_.blocked_ports.assign(blocked.begin(), blocked.end());
  return response.transform([](const AgentResponse&) {});
}

core::Result<void> Router::sync_router_rules(const NetworkPlan& plan, bool is_forced) {
  std::string script = router_rules(plan);
  if (!is_forced && script == router_script_) return {};
  TRY(const InNamespace inside, enter_router());
  TRY_VOID(load_rules(script));
  router_script_ = std::move(script);
  (void)router_rules_.take_change();
  return {};
}

core::Result<void> Router::end_stale_flows(const NetworkPlan& plan, bool is_forced) {
  const bool is_other = is_forced || &plan != plan_.get();
  const bool has_lost_addresses =
      is_forced ||
      (is_other && !std::ranges::includes(routed_addresses(plan), routed_addresses(*plan_)));
  TRY_VOID(ingress_.end_stale_flows(plan, has_lost_addresses));
  if (!has_lost_addresses && (!is_other || plan.virtual_ips == plan_->virtual_ips)) return {};
  TRY(const InNamespace inside, enter_router());
  TRY(auto flows, list_flows());
  return end_flows(stale_router_flows(plan, std::move(flows)));
}

core::Result<void> Router::remove() {
  stop_name_servers();
  *this = Router();
  TRY_VOID(HostIngress::remove());
  return remove_router();
}

}  // namespace adapters::network
