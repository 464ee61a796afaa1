#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/plausible_time.h"
#include "base/core/result.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_backups/snapshots.h"

namespace container {

// Plans a backup job, and derives what its worker must do.

/// conflict: the cluster has no repository, or its format level is too low.
core::Result<void> require_backup_repository(const State& state);

/// The group that contains the copy. The error explains why the copy is not backed up.
core::Result<BackupGroup> backup_group_of(const State& state, const std::string& volume,
                                          const std::string& node);

/// Returns the job without its token and time.
core::Result<VolumeJob> plan_backup_job(const State& state, const BackupGroup& group);

/// The placed run in whose container the job's command runs.
std::optional<Run> find_command_run(const State& state, const VolumeJob& job);

/// The CephFS snapshot of the job's latest attempt, in the deepest directory above its volumes.
DriveSnapshot drive_snapshot_of(const State& state, core::Index id, const VolumeJob& job);

/// The runs on each node that may write to the job's volumes, or to paths above or inside them.
using SnapshotWriters = std::map<core::NodeId, std::vector<Run>>;
SnapshotWriters snapshot_writers(const State& state, const VolumeJob& job);

/// The snapshots that retention may remove after the job. A filter's `node` is empty unless the
/// volume has several copies, so that the snapshots from before a move expire too.
std::vector<VolumeSnapshot> retention_filters(const State& state, const VolumeJob& job);

/// The counts to keep of the snapshots that match `filter`. Those dated in the future sort first,
/// so the counts grow by their number.
Retention retention_for(const State& state, const VolumeSnapshot& filter,
                        const std::vector<VolumeSnapshot>& snapshots,
                        const core::PlausibleTime& now);

/// Whether the worker should also free the space of the removed snapshots.
bool is_prune_due(const State& state, core::WallMs now_ms);

}  // namespace container
