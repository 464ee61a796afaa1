#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/core/time.h"

namespace container {

/// The digits of a snapshot's ID that restic shows, and that the cluster records.
inline constexpr std::size_t kShortSnapshotId = 8;

/// A snapshot of one copy of a volume in the backup repository.
struct VolumeSnapshot {
  std::string id = {};
  std::string volume = {};
  std::string node = {};  // Empty on a replicated drive.
  std::string stack = {};
  std::string cluster = {};
  /// The snapshots of one job have the same cluster and time, and form a set of `set_size`.
  core::WallMs at_ms = 0;
  std::uint32_t set_size = 1;
  bool operator==(const VolumeSnapshot&) const = default;
};

/// A CephFS snapshot, which is `DIRECTORY/.snap/NAME` on the drive. Sent between nodes: fields are
/// only ever appended.
struct DriveSnapshot {
  std::string drive = {};
  std::string directory = {};  // Empty: the root of the drive.
  /// kDriveSnapshotPrefix, the cluster, `-`, and a text that sorts by age.
  std::string name = {};
  bool operator==(const DriveSnapshot&) const = default;
};

inline constexpr const char* kDriveSnapshotPrefix = "clouduler-backup-";

/// Whether the CephFS snapshot `name` can be deleted after the job of `ended` has finished. That
/// holds for `ended`, for older snapshots, and for those that an earlier cluster left on the drive.
inline bool is_leftover_snapshot(const std::string& name, const DriveSnapshot& ended) {
  const std::string own = ended.name.substr(0, ended.name.rfind('-'));
  return name.starts_with(kDriveSnapshotPrefix) && (!name.starts_with(own) || name <= ended.name);
}

}  // namespace container
