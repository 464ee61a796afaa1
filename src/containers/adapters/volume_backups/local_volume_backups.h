#pragma once

#include <string>
#include <utility>

#include "containers/adapters/drives/drive_worker.h"
#include "containers/adapters/volume_copies/local_volume_copies.h"
#include "containers/ports/cephfs_volumes.h"

namespace adapters {

/// Runs each call in a drive worker process of its own, which is killed with its caller.
class LocalVolumeBackups final : public ports::BackupRepository, public ports::CephfsVolumes {
 public:
  LocalVolumeBackups(ports::asio::any_io_executor executor, ports::Timers& timers,
                     LocalVolumeCopies& copies, std::string cache_directory)
      : executor_(std::move(executor)),
        timers_(timers),
        copies_(copies),
        cache_directory_(std::move(cache_directory)) {}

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
  template <auto kFunction, class... Arguments>
  auto run(const Arguments&... arguments) {
    return call_new_worker(executor_, timers_, DriveOperations::request<kFunction>(arguments...));
  }
  /// Calls the function with the paths of the storage and the argument.
  template <auto kFunction, class Argument>
  ports::Task<std::invoke_result_t<decltype(kFunction), CopyTask, Argument>> run_on_storage(
      container::Storage storage, Argument argument);

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  LocalVolumeCopies& copies_;
  std::string cache_directory_;
};

}  // namespace adapters
