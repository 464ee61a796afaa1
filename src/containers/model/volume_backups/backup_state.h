#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/volumes/volume_row.h"

namespace container {

// The state and commands of volume backups; see docs/internals/volume-backups.md. Stored: fields
// are only ever appended.

/// How many snapshots of a volume are kept, as in `restic forget`.
struct Retention {
  std::uint32_t last = 3;
  std::uint32_t hourly = 0;
  std::uint32_t daily = 7;
  std::uint32_t weekly = 4;
  std::uint32_t monthly = 6;
  std::uint32_t yearly = 0;
  bool operator==(const Retention&) const = default;
};

struct VolumeBackupSettings {
  std::string repository = {};             // Empty: backups are off.
  std::string repository_id = {};          // Any other repository at that location is refused.
  std::string restored_from = {};          // The cluster from whose git backup these settings came.
  std::uint64_t interval_ms = 86'400'000;  // 0: backups run only on request.
  std::uint64_t at_ms = 10'800'000;        // A time of day in UTC at which an interval begins.
  std::uint64_t freeze_timeout_ms = 30'000;
  Retention keep = {};
  bool operator==(const VolumeBackupSettings&) const = default;
};

struct SavedSnapshot {
  std::string id = {};     // Empty: there is none.
  core::WallMs at_ms = 0;  // The moment whose data it has.
  std::uint64_t bytes = 0;
  bool operator==(const SavedSnapshot&) const = default;
};

struct VolumeBackupRecord {
  SavedSnapshot last = {};
  std::string problem = {};  // Why the latest attempt failed; empty: it succeeded.
  core::WallMs failed_ms = 0;
  bool operator==(const VolumeBackupRecord&) const = default;
};

struct VolumeBackups {
  VolumeBackupSettings settings = {};
  core::Index version{};        // The entry that last changed the settings.
  core::WallMs enabled_ms = 0;  // When the repository was chosen, or the schedule turned on.
  std::map<VolumeKey, VolumeBackupRecord> records = {};
  /// Volumes that have lost the data of their snapshots, and since when. They get neither backups
  /// nor retention, so that empty storage cannot displace those snapshots.
  std::map<std::string, core::WallMs> paused = {};
  std::string retention_problem = {};
  core::WallMs pruned_ms = 0;
  bool operator==(const VolumeBackups&) const = default;
};

/// changed_since: `seen` is not VolumeBackups::version.
struct SetVolumeBackupSettings {
  VolumeBackupSettings settings;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const SetVolumeBackupSettings&) const = default;
};

/// Changes the parts of a volume's policy that are given. not_found: the volume has no row.
struct SetVolumePolicy {
  std::string volume;
  std::optional<BackupRule> backup = std::nullopt;
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
  bool resumes = false;  // Ends the pause of the volume's backups.
  core::WallMs at_ms = 0;
  bool operator==(const SetVolumePolicy&) const = default;
};

/// Records the snapshots of a backup job, one for each transfer, and lets the users start again.
/// The job continues with retention. changed_since: the attempt is not the latest, or a volume or
/// the repository has changed.
struct CompleteVolumeBackup {
  core::Index job{};
  std::uint32_t attempt = 0;
  std::string repository_id = {};
  std::vector<SavedSnapshot> snapshots = {};
  core::WallMs at_ms = 0;
  bool operator==(const CompleteVolumeBackup&) const = default;
};

/// Records that a scheduled backup could not begin.
struct FailVolumeBackup {
  std::vector<VolumeKey> volumes;
  std::string why;
  core::WallMs at_ms = 0;
  bool operator==(const FailVolumeBackup&) const = default;
};

struct ReportRetention {
  std::string problem = {};  // Empty: it succeeded.
  bool has_pruned = false;
  core::WallMs at_ms = 0;
  bool operator==(const ReportRetention&) const = default;
};

}  // namespace container
