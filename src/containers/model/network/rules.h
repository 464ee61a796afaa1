#pragma once

#include <string>
#include <vector>

#include "containers/model/network/network_plan.h"

namespace container {

// Turns a plan into the input of nft. Each script defines one whole table. When it replaces an
// earlier one, connections keep their backends, because those are stored in conntrack.

/// The table of both scripts, as nft commands name it.
inline constexpr const char* kRulesTable = "ip clouduler";

/// The rules in the router's namespace: virtual IPs, isolation between networks, and fencing.
std::string router_rules(const NetworkPlan& plan);

/// The rules in the host's namespace. They balance the ingress `ports`, and drop packets for the
/// cluster's `subnets` that do not come from the subnet's bridge. Clients on `internal_bridges`,
/// whose names must have no quotes or wildcards, do not reach the ports.
std::string host_rules(const std::vector<Subnet>& subnets, const std::vector<IngressPort>& ports,
                       const std::vector<std::string>& internal_bridges = {},
                       bool has_proxy = false);

}  // namespace container
