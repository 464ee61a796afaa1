#include "containers/model/reconcile/drive_deadlines.h"

#include <chrono>

#include "containers/model/placement/claim_rules.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/model/state/features.h"

namespace container {

DriveTimeouts drive_timeouts(const State& state) {
  const core::Time local = std::chrono::milliseconds(state.settings.fence_timeout_ms);
  // An earlier release would not wait for the drive timeout after a forced quorum recovery.
  if (!state.cluster.supports(feature::kStorageFencing)) return {local, local};
  return {local, std::chrono::milliseconds(drive_timeout_ms_of(state.settings))};
}

std::set<Run> find_overdue_writers(const State& state, core::NodeId self,
                                   const LastingDrives& drives, core::Time now) {
  const DriveTimeouts timeouts = drive_timeouts(state);
  std::set<Run> overdue;
  for (const auto& [claim, run] : state.writers) {
    const core::Time lost = drives.lost_at(claim.drive, timeouts);
    if (now <= lost || node_of(state, run) != self) continue;
    if (now > lost + grace_of(state, run)) overdue.insert(run);
  }
  return overdue;
}

std::set<Run> find_undated_writers(const State& state, core::NodeId self,
                                   const LastingDrives& drives) {
  std::set<Run> undated;
  for (const auto& [claim, run] : state.writers) {
    if (!drives.has_seen(claim.drive) && node_of(state, run) == self) undated.insert(run);
  }
  return undated;
}

}  // namespace container
