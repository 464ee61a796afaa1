#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/core/time.h"
#include "containers/adapters/network/dns_servers.h"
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

  /// Removes everything that any process has installed with apply().
  core::Result<void> remove();

 private:
  core::Result<void> open_router();
  core::Result<void> sync(const PlanPtr& plan, const TunnelKey& key,
                          const std::map<std::string, std::string>& endpoints, core::Time now);
  core::Result<void> sync_router_rules(const container::NetworkPlan& plan, bool is_forced);
  core::Result<void> sync_host_rules(const container::NetworkPlan& plan, bool is_forced);
  core::Result<void> forget_stale(const container::NetworkPlan& plan, bool is_forced);

  std::uint64_t namespace_ = 0;  // That the sockets below were opened in; 0: check everything.
  ChangeWatch host_links_;
  ChangeWatch host_rules_;
  ChangeWatch router_links_;
  ChangeWatch router_rules_;
  TunnelProbe probe_;
  DnsServers dns_;

  // What the last successful call applied.
  PlanPtr plan_;
  std::string public_key_;
  std::string router_script_;
  std::string host_script_;
  std::vector<container::Ipv4> routed_;
  std::vector<std::uint16_t> udp_ports_;
  ports::HostNetworkStatus status_;
  core::Time checked_{};
  core::Time pinged_{};
};

}  // namespace adapters::network
