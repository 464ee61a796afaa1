#pragma once

#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

/// Whether a leader with a full disk, which refuses deploys, can leave the leadership to a voter
/// with free space.
bool should_resign(const State& state, core::NodeId leader);

/// A sentence for each node with a full disk.
std::vector<std::string> disk_warnings(const State& state);

}  // namespace container
