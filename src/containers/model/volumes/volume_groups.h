#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

/// Services that must run on one node can have their data on different nodes, for example if one of
/// them was scaled to 0 during a failover or a move. The scheduler would then leave an image's
/// volume behind, or find no node.
///
/// Returns the volumes that are apart from their group in `after`, but not in the running services
/// of `before`. Each text follows the volume's name, and ends with the command that moves it.
Texts find_separated_volumes(const State& before, const State& after, const std::string& stack);

}  // namespace container
