#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/adapters/volume_copies/copy_task.h"
#include "containers/ports/backup_repository.h"

namespace adapters {

// The calls of ports::BackupRepository and ports::CephfsVolumes, for a drive worker that exits
// afterwards. They block, and change the process's mounts, environment and working directory.

struct ResticRepository {
  ports::RepositoryAccess access = {};
  std::string cache_directory = {};
};

core::Result<std::string> open_restic_repository(const ResticRepository& repository,
                                                 bool may_create);
core::Result<container::SavedSnapshot> save_snapshot(const ResticRepository& repository,
                                                     const CopyTask& paths,
                                                     const ports::SnapshotSource& source,
                                                     const container::VolumeSnapshot& about);
core::Result<std::vector<container::VolumeSnapshot>> list_snapshots(
    const ResticRepository& repository);
core::Result<void> stage_snapshot(const ResticRepository& repository, const CopyTask& paths,
                                  const std::string& snapshot);
core::Result<void> expire_snapshots(const ResticRepository& repository,
                                    const container::VolumeSnapshot& filter,
                                    const container::Retention& keep);
core::Result<void> prune_repository(const ResticRepository& repository);

core::Result<void> flush_cephfs_path(const CopyTask& paths, const std::string& path_in_drive);
core::Result<void> create_cephfs_snapshot(const CopyTask& paths, const std::string& name);
core::Result<void> observe_cephfs_snapshot(const CopyTask& paths, const std::string& name);
core::Result<void> remove_cephfs_snapshots(const CopyTask& paths,
                                           const container::DriveSnapshot& ended);
core::Result<std::uint64_t> apply_cephfs_quota(const CopyTask& paths,
                                               std::optional<std::uint64_t> bytes);

}  // namespace adapters
