#pragma once

#include <map>
#include <vector>

#include "base/core/time.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// Moves instances off a node that responds to probes but cannot serve on the cluster network:
///
/// - A node's tunnel is broken, while more nodes, and at least two, reach each other. One instance
///   moves of each service that has none elsewhere. If such an instance cannot move, those that
///   share a network with it stay too, because they would lose their connection to it.
/// - A node's host turned out not to support the network. Its instances without a container move.
///
/// Nothing moves before the condition has lasted for the node timeout, and nothing moves back.
class NetworkMoves {
 public:
  /// Call it often while this node leads. `at_ms` is only written into the commands.
  std::vector<MoveInstance> look(const State& state, core::Time now, core::WallMs at_ms);

 private:
  std::map<core::NodeId, core::Time> due_;  // When to plan next for each affected node.
};

}  // namespace container
