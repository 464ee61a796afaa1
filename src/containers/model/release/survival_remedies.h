#pragma once

#include <string>

#include "containers/model/release/survival.h"
#include "containers/model/schedule/board.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {

// The reason and the remedy of each kind of loss. The caller adds the services.

std::string quorum_remedy(const State& state);

Loss data_loss(const State& state, const InstanceKey& instance, const DataPin& pin);

/// `node` is the lost one, and `after` the state after the failover.
Loss image_loss(const State& after, const InstanceKey& instance, const std::string& node);
Loss placement_loss(const State& after, const InstanceKey& instance, const std::string& node,
                    const std::string& explanation);

/// `instance` is on the node of the port's holder, and publishes the same port.
Loss port_loss(const TakenPort& taken, const InstanceKey& instance);

/// A node other than `except` that has run and is unreachable; null if there is none.
const NodeRow* find_unreachable(const State& state, const std::string& except = "");

}  // namespace container
