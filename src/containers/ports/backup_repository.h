#pragma once

#include <optional>
#include <string>
#include <vector>

#include "containers/model/volume_backups/backup_state.h"
#include "containers/model/volume_backups/snapshots.h"
#include "containers/ports/volume_copies.h"

namespace ports {

struct RepositoryAccess {
  std::string location = {};
  std::string id = {};  // Every call fails if the repository has another one. Empty: any.
  std::string password = {};
  std::vector<std::string> variables = {};  // NAME=VALUE: the credentials for S3.
};

struct SnapshotSource {
  container::Storage storage = {};
  /// The storage is read as this snapshot has it. Without a name, it is read directly.
  container::DriveSnapshot snapshot = {};
  bool is_changing = false;  // Files may disappear meanwhile.
};

/// The repository of volume backups, as this machine reaches it. No call blocks the caller's
/// thread, and cancelling a call ends its work. A call that makes no progress fails by itself,
/// unless a drive hangs. An error may follow a partial effect, and every call is safe to repeat.
class BackupRepository {
 public:
  BackupRepository() = default;
  BackupRepository(const BackupRepository&) = delete;
  BackupRepository& operator=(const BackupRepository&) = delete;
  virtual ~BackupRepository() = default;

  /// Returns the repository's ID. Only this call creates a repository, and only with `may_create`.
  virtual Task<core::Result<std::string>> open(RepositoryAccess access, bool may_create) = 0;

  /// Saves a snapshot that has all files of the source. `description` has no ID yet.
  virtual Task<core::Result<container::SavedSnapshot>> save(
      RepositoryAccess access, SnapshotSource source, container::VolumeSnapshot description) = 0;

  /// Returns the snapshots of volumes, oldest first.
  virtual Task<core::Result<std::vector<container::VolumeSnapshot>>> list(
      RepositoryAccess access) = 0;

  /// Like VolumeCopies::stage(), with a snapshot's files. On success they are verified and durable.
  virtual Task<core::Result<void>> stage(RepositoryAccess access, std::string snapshot,
                                         container::Storage storage, std::string staging,
                                         StagedShape shape) = 0;

  /// Applies the retention to the snapshots with the filter's volume, cluster and, if it is not
  /// empty, node.
  virtual Task<core::Result<void>> expire(RepositoryAccess access, container::VolumeSnapshot filter,
                                          container::Retention keep) = 0;

  /// Frees the space that no snapshot needs.
  virtual Task<core::Result<void>> prune(RepositoryAccess access) = 0;
};

}  // namespace ports
