#pragma once

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether a leader with a full disk, which refuses deploys, can leave the leadership to a voter
/// with free space.
bool should_resign(const State& state, core::NodeId leader);

/// A sentence for each node with a full disk.
cluster::Problems disk_problems(const State& state);

}  // namespace container
