#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

namespace container {

// Derives from the state which volumes are backed up, how, and when.

/// Whether the drive is of the type `cephfs` on some node.
bool is_cephfs_drive(const State& state, const std::string& drive);

const VolumePolicy& policy_of(const State& state, const std::string& volume);

/// The rule that applies to the copy at present. `unset`: the operator must choose a method.
BackupRule backup_rule_of(const State& state, const VolumeKey& key);

/// Copies that one job backs up together.
struct BackupGroup {
  BackupRule rule;
  std::vector<VolumeKey> volumes = {};
  bool operator==(const BackupGroup&) const = default;
};

/// Groups the copies that have data and a method, and are not paused, by stack, place and rule.
std::vector<BackupGroup> backup_groups(const State& state);

/// The running backup job, of which there is at most one; 0: none.
core::Index running_backup(const State& state);

/// When this node last began a scheduled backup of each copy.
using BackupAttempts = std::map<VolumeKey, core::WallMs>;

/// The group whose backup has been due for longest. None while a backup is running, and none of
/// which another job holds a volume.
///
/// A stored time in the future makes a backup due. The copy's entry in `attempts` then replaces
/// that time, so that a worker whose clock is ahead does not cause one backup after another.
std::optional<BackupGroup> next_due_backup(const State& state, core::WallMs now_ms,
                                           const BackupAttempts& attempts = {});

enum class BackupHealth : std::uint8_t {
  off,      // There is no repository, or the method is `none`, or the volume has no data.
  unset,    // No method is chosen.
  paused,   // The volume awaits its restore.
  pending,  // Its first backup has yet to run.
  ok,
  failed,
  overdue,     // A backup has been due for a whole interval, or the last is dated in the future.
  incomplete,  // An image keeps a part of its files in another volume, which is not backed up.
};

const char* name_of(BackupHealth health);

struct BackupStatus {
  BackupHealth health = BackupHealth::off;
  VolumeBackupRecord record = {};
  core::WallMs due_ms = 0;  // Of the next backup; 0: none is scheduled.
};

BackupStatus backup_status_of(const State& state, const VolumeKey& key, core::WallMs now_ms);

/// Describes the files below the job's volumes that no backup has.
Words incomplete_backup_warnings(const State& state, const VolumeJob& job);

/// Names the volumes whose backups have failed, are overdue, are paused or lack a method.
cluster::Problems volume_backup_problems(const State& state, core::WallMs now_ms);

}  // namespace container
