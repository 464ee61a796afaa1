#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ports/timers.h"
#include "containers/ports/backup_repository.h"
#include "containers/ports/cephfs_volumes.h"
#include "sim/containers/volumes/sim_volumes.h"

namespace sim {

/// The backup repository and the drives' snapshots, which all machines share.
struct SimBackupStorage {
  struct Saved {
    container::VolumeSnapshot description;
    SimData files;
  };
  std::string repository_id;  // Empty: there is no repository.
  std::string password;
  std::vector<Saved> snapshots;  // Oldest first.
  std::uint64_t next_id = 1;
  std::map<std::string, std::map<container::Storage, SimData>> drive_snapshots;  // By name.
};

/// One machine's access to SimBackupStorage. Every step takes time, so that a daemon can be killed
/// between any two. Retention applies only `keep.last`.
class SimVolumeBackups final : public ports::BackupRepository, public ports::CephfsVolumes {
 public:
  /// A quota is a file, so that it stays with its directory, as Ceph's attribute does.
  static constexpr const char* kQuotaFile = "/quota";

  SimVolumeBackups(ports::Timers& timers, SimVolumes& volumes, SimBackupStorage& shared)
      : timers_(timers), volumes_(volumes), shared_(shared) {}

  /// Writes that reach the drive, and its snapshots, only with a flush.
  std::map<container::Storage, SimData> cache;
  core::Time snapshot_takes = std::chrono::milliseconds(10);

  ports::Task<core::Result<std::string>> open(ports::RepositoryAccess access,
                                              bool may_create) override;
  ports::Task<core::Result<container::SavedSnapshot>> save(
      ports::RepositoryAccess access, ports::SnapshotSource source,
      container::VolumeSnapshot description) override;
  ports::Task<core::Result<std::vector<container::VolumeSnapshot>>> list(
      ports::RepositoryAccess access) override;
  ports::Task<core::Result<void>> stage(ports::RepositoryAccess access, std::string snapshot,
                                        container::Storage storage, std::string staging,
                                        ports::StagedShape shape) override;
  ports::Task<core::Result<void>> expire(ports::RepositoryAccess access,
                                         container::VolumeSnapshot filter,
                                         container::Retention keep) override;
  ports::Task<core::Result<void>> prune(ports::RepositoryAccess access) override;

  ports::Task<core::Result<void>> flush(container::Storage storage) override;
  ports::Task<core::Result<void>> create_snapshot(container::DriveSnapshot snapshot) override;
  ports::Task<core::Result<void>> observe_snapshot(container::DriveSnapshot snapshot) override;
  ports::Task<core::Result<void>> remove_snapshots(container::DriveSnapshot ended) override;
  ports::Task<core::Result<std::uint64_t>> apply_quota(container::Storage storage,
                                                       std::optional<std::uint64_t> bytes) override;

 private:
  ports::Task<core::Result<void>> step(std::string drive);

  ports::Timers& timers_;
  SimVolumes& volumes_;
  SimBackupStorage& shared_;
};

}  // namespace sim
