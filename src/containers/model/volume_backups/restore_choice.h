#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"
#include "containers/model/volume_backups/snapshots.h"

namespace container {

// Chooses the snapshots and the nodes of a volume restore.

/// Exactly one of `volumes`, `stack` and `is_all` selects the volumes.
struct RestoreSelection {
  Words volumes = {};
  std::string stack = {};
  bool is_all = false;        // The volumes that are missing.
  std::string snapshot = {};  // The beginning of an ID. Empty: the latest.
  std::string node = {};      // Selects a copy, or the new node of volumes that have none.
};

struct RestoreItem {
  VolumeKey volume;
  VolumeSnapshot snapshot;
  bool operator==(const RestoreItem&) const = default;
};

struct RestoreChoice {
  /// One job restores each group, so that no instance starts on data from two different times.
  std::vector<std::vector<RestoreItem>> groups = {};
  Words warnings = {};
};

/// The latest snapshot is the newest of a complete set. This cluster's snapshots take precedence,
/// and then those of the cluster that it was restored from.
core::Result<RestoreChoice> choose_restore(const State& state, const RestoreSelection& selection,
                                           const std::vector<VolumeSnapshot>& snapshots,
                                           core::WallMs now_ms);

/// Returns the job for one group, without its token and time. Volumes whose node is not a member go
/// to `node`, or else to the least loaded node on which their users can run.
core::Result<VolumeJob> plan_restore_job(const State& state, const std::vector<RestoreItem>& group,
                                         const std::string& node);

}  // namespace container
