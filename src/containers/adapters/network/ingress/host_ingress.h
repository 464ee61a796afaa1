#pragma once

#include <string>
#include <vector>

#include "containers/adapters/network/router_namespace.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

/// The parts of the ingress ports that are in the host's namespace: the host's table, the iptables
/// rule, the routing rules, and the flows. The uplink must exist. Its calls block.
class HostIngress {
 public:
  /// Forgets what has been installed, so that the next sync() checks everything.
  void reset();

  /// `blocked` ports are left to the programs that have them. `checks_all` also repairs what no
  /// watch reports, such as changes made with iptables-legacy.
  core::Result<void> sync(const container::NetworkPlan& plan,
                          const std::vector<std::string>& blocked, bool checks_all);

  /// Call it after the router has the plan too. Finds work only if ports or backends have changed.
  core::Result<void> end_stale_flows(const container::NetworkPlan& plan, bool has_lost_addresses);

  static core::Result<void> remove();

 private:
  ChangeWatch rules_;
  ChangeWatch routing_;
  bool is_fresh_ = true;
  bool has_docker_nftables_ = false;
  bool has_lost_backends_ = false;
  bool has_udp_changes_ = true;
  bool had_ports_ = false;
  bool has_proxy_ = false;
  std::vector<std::string> internal_bridges_;
  std::vector<container::Subnet> subnets_;
  std::vector<container::IngressPort> ports_;  // The open ones.
};

}  // namespace adapters::network
