#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/adapters/volume_copies/copy_task.h"
#include "containers/ports/backup_repository.h"

namespace adapters {

/// One call of ports::BackupRepository or ports::CephfsVolumes, for a drive worker that exits
/// afterwards. The worker also gets a CopyTask with the paths.
struct BackupTask {
  enum class Step : std::uint8_t {
    open,
    create,
    save,
    list,
    stage,
    expire,
    prune,
    flush,
    create_snapshot,
    observe_snapshot,
    remove_snapshots,
    apply_quota,
  };
  Step step = Step::open;
  ports::RepositoryAccess access = {};
  std::string cache_directory = {};
  container::VolumeSnapshot snapshot = {};
  container::Retention keep = {};
  ports::SnapshotSource source = {};
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
};

struct BackupResult {
  std::string id = {};  // Of the repository, or of the saved snapshot.
  std::uint64_t bytes = 0;
  std::vector<container::VolumeSnapshot> snapshots = {};
};

// Both block. The first one changes the process's mounts, environment and working directory.
core::Result<BackupResult> run_repository_task(const BackupTask& task, const CopyTask& paths);
core::Result<BackupResult> run_cephfs_task(const BackupTask& task, const CopyTask& paths);

}  // namespace adapters
