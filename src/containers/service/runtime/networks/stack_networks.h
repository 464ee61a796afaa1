#pragma once

#include <functional>
#include <string>

#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"
#include "containers/service/runtime/networks/network_removals.h"

namespace drivers {

/// The request for a network. `network.name` must be Docker's name of it.
ports::NetworkConfig network_config(const container::NetworkSpec& network);

/// Creates the networks that an instance needs, and recreates those whose settings have changed.
/// Returns Docker's names of them; external single-node networks are left out. An unused leftover
/// network is removed if it has the name or the subnet of a needed one and cannot serve as that.
///
/// conflict: a network has other settings and cannot be recreated yet. If it never can, and the
/// difference does not weaken the instance's isolation, the network is used and `log` is called.
/// A leftover network that is in use is always a conflict.
ports::Task<core::Result<container::Words>> ensure_networks(
    ports::ContainerEngine& engine, NetworkRemovals& removals, container::StatePtr view,
    container::InstanceKey instance, std::function<void(const std::string&)> log);

}  // namespace drivers
