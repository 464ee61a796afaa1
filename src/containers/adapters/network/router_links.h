#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

struct Link {
  bool is_up = false;
  std::uint32_t mtu = 0;
  std::string master;               // The bridge that it is a port of.
  std::set<std::string> addresses;  // IPv4, with prefix length.
};
using Links = std::map<std::string, Link>;

/// The interfaces of the calling thread's namespace, by name.
core::Result<Links> list_links();

/// Creates the router's namespace if it does not exist, and sets its kernel parameters.
core::Result<void> ensure_router();

/// Creates, repairs and removes the router's interfaces to match the plan. Returns the subnets
/// whose Docker bridge exists and is connected to the router.
core::Result<std::vector<container::Subnet>> sync_links(const container::NetworkPlan& plan);

/// Routes the plan's local addresses to their networks, and all other cluster addresses into the
/// tunnel. The router answers ARP requests for exactly those other addresses.
core::Result<void> sync_routes(const container::NetworkPlan& plan);

/// Removes the router's namespace and all its interfaces. wireguard-go then exits.
core::Result<void> remove_router();

}  // namespace adapters::network
