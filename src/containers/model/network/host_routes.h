#pragma once

#include <optional>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// How the routes of the nodes' hosts restrict the subnets of the cluster network.

/// The IPv4 address at which the other nodes reach the node. None: it has a host name or IPv6.
std::optional<Ipv4> ipv4_of_node(const NodeRow& node);

/// The route of `node` that keeps it from using an existing subnet; null: none. The kernel prefers
/// a subnet's route to a wider one, so that is a conflict only if it would cut off a node.
const HostRoute* find_conflicting_route(const State& state, const NodeRow& node,
                                        const Subnet& subnet);

/// Whether new subnets are taken although the route covers them. That holds for a route which is
/// wider than all of `network.range`, such as a VPN's, unless it is the node's own local network.
/// Part of what apply decides.
bool is_overridden(const State& state, const NodeRow& node, const HostRoute& route);

/// A warning about the first route that is_overridden(); empty: there is none.
std::string find_overridden_route(const State& state);

}  // namespace container
