#pragma once

#include <string>

#include "containers/adapters/network/host_tools.h"

namespace adapters::network {

// The host's routing rules that send packets with container::kToRouterMark to the router, whatever
// their destination is.

/// The `ip` commands that correct the rules in the output of `ip rule show`.
std::string plan_routing_rules(const std::string& listing, bool is_wanted, bool has_proxy = false);

core::Result<void> sync_uplink_routing(bool has_proxy);
core::Result<void> remove_uplink_routing();

}  // namespace adapters::network
