#pragma once

#include <set>
#include <string>
#include <vector>

#include "containers/model/reconcile/reconcile_plan.h"

namespace container {

// What a node does whose engine is gone and does not come back (rule Q10).

/// One start of a run, as the guard shows it.
struct GuardedStart {
  std::string start;
  Run run;
  bool may_run = false;    // Something is in it, or nobody knows where its container is.
  bool is_closed = false;  // It was killed: nothing ever runs in it again.
  bool operator==(const GuardedStart&) const = default;
};

struct WithoutEngineFacts {
  const State& state;
  core::NodeId self{};
  const std::vector<GuardedStart>& starts;
  const std::set<InstanceKey>& busy;  // Something is being done about them.
  core::WallMs at_ms = 0;
};

struct WithoutEnginePlan {
  std::vector<std::string> close;       // Starts that the guard has to kill first.
  std::vector<InstanceReport> reports;  // Whose work goes elsewhere: plan_schedule().
  std::vector<StoppedRun> stopped;      // To be confirmed (rule Q40).
  bool operator==(const WithoutEnginePlan&) const = default;
};

/// What still runs goes on. Of the rest nothing can start again, not even if the engine comes back
/// in the middle of it, before anybody is told.
WithoutEnginePlan plan_without_engine(const WithoutEngineFacts& facts);

}  // namespace container
