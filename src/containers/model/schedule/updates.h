#pragma once

#include <map>
#include <vector>

#include "base/core/time.h"
#include "containers/model/rollout/run_watch.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether the instance runs on a drained node and stays there until Updates moves it. This holds
/// for replicas and start-first instances, unless other services must run on the same node as it.
bool drains_in_turn(const State& state, const InstanceKey& key, const InstanceRow& row);

/// Whether Updates has anything to replace, to move or to monitor.
bool needs_updates(const State& state);

/// Plans rolling updates, rollbacks and drains. The state has their progress, and this object only
/// has timers, so a new leader continues them.
class Updates {
 public:
  /// Withdraws outdated instances, so that at most UpdatePace::at_once of a service are down for
  /// any reason. Releases start-first runs whose replacement is up. Pauses, completes or rolls back
  /// an update as its policy specifies. A running instance stays until its dependencies are met,
  /// and the failure of a dependency counts as its own.
  ///
  /// Replicas on drained nodes move one at a time, each when the others are up. A replica that has
  /// failed for good or fits on no node does not hold up a drain.
  ///
  /// Call it after the scheduler has placed all that it can. `at_ms` is only written into the
  /// commands.
  std::vector<Command> plan(const State& state, core::Time now, core::WallMs at_ms);

 private:
  RunWatch watch_;
  /// Since which entry this leader has had work on each service, for work without an UpdateRow.
  std::map<ServiceKey, core::Index> noticed_;
};

}  // namespace container
