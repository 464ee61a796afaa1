#pragma once

#include <cstdint>
#include <optional>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/volume_backups/snapshots.h"
#include "containers/model/volumes/storage.h"

namespace ports {

/// Snapshots and quotas on this machine's cephfs drives. A call on a drive that hangs does not
/// return, but it can be cancelled. Every call is safe to repeat.
class CephfsVolumes {
 public:
  CephfsVolumes() = default;
  CephfsVolumes(const CephfsVolumes&) = delete;
  CephfsVolumes& operator=(const CephfsVolumes&) = delete;
  virtual ~CephfsVolumes() = default;

  /// Sends this machine's cached writes to the storage. Unlike DriveMounts::flush(), calls may
  /// overlap, so a backup never delays a handover.
  virtual Task<core::Result<void>> flush(container::Storage storage) = 0;

  virtual Task<core::Result<void>> create_snapshot(container::DriveSnapshot snapshot) = 0;

  /// Succeeds once this machine's client knows the snapshot, and keeps later writes out of it.
  virtual Task<core::Result<void>> observe_snapshot(container::DriveSnapshot snapshot) = 0;

  /// Removes the snapshots in the directory for which container::is_leftover_snapshot() holds.
  virtual Task<core::Result<void>> remove_snapshots(container::DriveSnapshot ended) = 0;

  /// Sets the quota of a directory, if one is given; 0 removes it. Returns the bytes in use.
  virtual Task<core::Result<std::uint64_t>> apply_quota(container::Storage storage,
                                                        std::optional<std::uint64_t> bytes) = 0;
};

}  // namespace ports
