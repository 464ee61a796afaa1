#pragma once

#include <map>
#include <vector>

#include "base/core/time.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether some instance still runs as an earlier version of its service asked.
bool has_outdated(const State& state);

/// Whether the instance runs on a drained node and stays there until Updates moves it. This holds
/// for replicas, except a first replica, if other services must run on the same node as it.
bool drains_in_turn(const State& state, const InstanceKey& key, const InstanceRow& row);

/// Whether Updates has anything to replace or to move.
bool needs_updates(const State& state);

/// Replaces what is outdated, a few at a time. One leader's: the next one counts anew for how long
/// something has run. By its own clock alone: those of nodes may say anything.
class Updates {
 public:
  /// Which of those the leader takes away now, so that they are made anew: no more of a service at
  /// a time than its updates_at_once, what does not run for other reasons included. So an update
  /// whose first instance does not come up ends there, and the others go on as they are.
  ///
  /// Replicas on drained nodes move one at a time, each when the others are up. A replica that has
  /// failed for good or fits on no node does not hold up a drain.
  ///
  /// `at_ms` is only written into the commands.
  std::vector<Command> plan(const State& state, core::Time now, core::WallMs at_ms);

 private:
  /// What a node last said of a run, and since when it says just that.
  struct Sight {
    Seen seen;
    core::Time since{};
  };

  void look(const State& state, core::Time now);
  bool is_up(const State& state, const InstanceKey& key, const InstanceRow& row,
             core::Time now) const;

  std::map<Run, Sight> sights_;  // Of services that are being updated.
};

}  // namespace container
