#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/placement/drives.h"
#include "containers/model/state/events.h"

namespace container {

cmdlog::Outcome apply_one(State& state, const SetCeph& command) {
  const CephRow& row = command.row;
  if (row.version != state.ceph.version) return {.verdict = cmdlog::Verdict::changed_since};
  if (row == state.ceph) return {.verdict = cmdlog::Verdict::redundant};
  const bool has_too_many_disks = std::ranges::any_of(
      row.members, [](const auto& one) { return one.second.disks.size() > kMaxDisksPerHost; });
  const bool changes_cluster = row.exists() && state.ceph.exists() && row.fsid != state.ceph.fsid;
  if (row.members.size() > kMaxCephHosts || has_too_many_disks || changes_cluster) {
    return {.verdict = cmdlog::Verdict::invalid};
  }

  // An earlier Ceph cluster, such as a trial, may have had the drive's name.
  if (!state.ceph.exists() && is_drive_abandoned(state, kCephDrive)) {
    state.drive_ids.erase(kCephDrive);
  }
  state.ceph = row;
  state.ceph.version = next(state.applied);
  if (!command.event.empty()) note(state, command.at_ms, "storage-changed", command.event);
  return {};
}

}  // namespace container
