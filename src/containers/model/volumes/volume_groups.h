#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

/// Services that must run on one node can have their data on different nodes, for example if one of
/// them was scaled to 0 during a failover. The scheduler would then leave an image's volume behind.
///
/// Returns the volumes to which that would happen in `after` but not in `before`, by name. Each
/// text follows the volume's name, and ends with the command that prevents the loss.
Texts find_separated_volumes(const State& before, const State& after, const std::string& stack);

}  // namespace container
