#pragma once

#include <map>

#include "base/core/time.h"
#include "containers/model/handover/handover.h"
#include "containers/model/state/state.h"

namespace container {

/// What would come of a node that dies now, for good. All times are since then, and the longest
/// that it may take.
struct Rehearsal {
  bool has_majority = false;  // Of the voters, without it. Otherwise nothing is moved at all.
  core::Time noticed{};       // The node is flagged, and what it ran is given to others.
  State after;                // When nothing more happens by itself.
  std::map<InstanceKey, core::Time> placed;  // When those that moved got their new node.
  std::map<Run, HandoverWait> waits;         // Whom others wait for then, for ever.
};

/// Whether most voters are reachable and are not `node`.
bool has_majority_without(const State& state, core::NodeId node);

/// Has the planners of a leader decide on a copy of the state, and applies what they say. `node`
/// must be one of its nodes. Everybody else does at once as they are told.
Rehearsal rehearse_death(const State& state, core::NodeId node);

}  // namespace container
