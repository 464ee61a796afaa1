#pragma once

#include <vector>

#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// What the leader has to propose, in this order, so that what can run does: instances are taken
/// away from nodes that are silent or drained, and those that wait get the node that suits them
/// best. Moves only what cannot stay, and nothing back (C03, C04). Empty: all is as it should be,
/// or cannot be any better; explain() says why. `at_ms` is only written into the commands.
std::vector<Command> plan_schedule(const State& state, core::WallMs at_ms);

}  // namespace container
