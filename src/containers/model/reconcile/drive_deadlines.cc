#include "containers/model/reconcile/drive_deadlines.h"

#include <chrono>

#include "containers/model/reconcile/reconcile_plan.h"

namespace container {
namespace {

core::NodeId node_of(const State& state, const Run& run) {
  const auto leaving = state.leaving.find(run);
  return leaving != state.leaving.end() ? leaving->second.node
                                        : state.instances.at(run.instance).node;
}

}  // namespace

std::set<Run> find_overdue_writers(const State& state, core::NodeId self,
                                   const LastingDrives& drives, core::Time now) {
  const core::Time patience = std::chrono::milliseconds(state.settings.fence_timeout_ms);
  std::set<Run> overdue;
  for (const auto& [claim, run] : state.writers) {
    const core::Time silence = drives.silence(claim.drive, now);
    if (silence <= patience || node_of(state, run) != self) continue;
    if (silence > patience + grace_of(state, run)) overdue.insert(run);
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
