#pragma once

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace drivers {

/// Why the log would refuse to move an instance to that node, in words. The instance exists, and
/// the node. `leaves_volumes`: as in container::MoveInstance.
core::Result<void> check_move(const container::State& state, const container::InstanceKey& instance,
                              core::NodeId to, bool leaves_volumes);

}  // namespace drivers
