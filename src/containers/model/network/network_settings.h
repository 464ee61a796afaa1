#pragma once

#include "base/core/result.h"
#include "containers/model/network/network_state.h"
#include "containers/model/state/state.h"

namespace container {

/// The settings of a cluster that is created with this release.
inline NetworkSettings new_cluster_network_settings() {
  return {.is_enabled = true, .is_ingress_default = true};
}

/// Part of what apply decides. invalid: names the setting, its value and the allowed values.
core::Result<void> check(const NetworkSettings& settings);

/// Checks the values that differ from the current settings against the routes that the nodes have
/// reported. invalid: a new range overlaps a route, or no node is on the link of a new floating IP.
core::Result<void> check_against_routes(const State& state, const NetworkSettings& settings);

/// Whether the cluster network is enabled, or something still uses it.
bool is_network_in_use(const State& state);

/// The MTU of the tunnel and of new containers' interfaces.
std::uint32_t tunnel_mtu(const State& state);

}  // namespace container
