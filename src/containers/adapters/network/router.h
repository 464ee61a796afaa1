#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/core/time.h"
#include "containers/adapters/network/agent/agent_link.h"
#include "containers/adapters/network/ingress/host_ingress.h"
#include "containers/adapters/network/ingress/port_claims.h"
#include "containers/adapters/network/router_namespace.h"
#include "containers/adapters/network/tunnel.h"

namespace adapters::network {

/// Brings all parts of this host's cluster network in line with a plan, and runs only the programs
/// that a change requires. Blocks, and must always be called on the same thread.
class Router {
 public:
  using PlanPtr = std::shared_ptr<const container::NetworkPlan>;

  /// `endpoints` has the IP addresses of the peers' hosts.
  core::Result<ports::HostNetworkStatus> apply(const PlanPtr& plan, const TunnelKey& key,
                                               const std::map<std::string, std::string>& endpoints,
                                               core::Time now);

  /// Sets the DNS servers that replace those of the host's resolv.conf, from the next apply() on.
  void set_upstream(Words servers) { upstream_ = std::move(servers); }

  /// Removes everything that any process has installed with apply().
  core::Result<void> remove();

 private:
  core::Result<void> open_router();
  core::Result<void> sync(const PlanPtr& plan, const TunnelKey& key,
                          const std::map<std::string, std::string>& endpoints, core::Time now);
  core::Result<void> sync_agent(const container::NetworkPlan& plan, bool has_new_names,
                                core::Time now);
  core::Result<void> sync_router_rules(const container::NetworkPlan& plan, bool is_forced);
  core::Result<void> end_stale_flows(const container::NetworkPlan& plan, bool is_forced);

  std::uint64_t namespace_ = 0;  // That the sockets below were opened in; 0: check everything.
  ChangeWatch host_links_;
  ChangeWatch router_links_;
  ChangeWatch router_rules_;
  TunnelProbe probe_;
  AgentLink agent_;
  PortClaims claims_;
  HostIngress ingress_;
  Words upstream_;

  // What the last successful call applied.
  PlanPtr plan_;
  std::string public_key_;
  std::string router_script_;
  ports::HostNetworkStatus status_;
  core::Time checked_{};
  core::Time pinged_{};
};

}  // namespace adapters::network
