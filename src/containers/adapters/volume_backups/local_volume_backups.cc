#include "containers/adapters/volume_backups/local_volume_backups.h"

#include "containers/adapters/drives/drive_worker.h"

namespace adapters {

using core::Result;
using ports::RepositoryAccess;
using ports::Task;

Task<Result<BackupResult>> LocalVolumeBackups::run(BackupTask task, CopyTask paths) {
  DriveWorker worker(executor_, timers_);
  DriveRequest request{.operation = task.step < BackupTask::Step::flush
                                        ? DriveOperation::use_repository
                                        : DriveOperation::use_cephfs};
  request.copy = std::move(paths);
  request.backup = std::move(task);
  request.backup.cache_directory = cache_directory_;
  CO_TRY(DriveResponse response, co_await worker.call(std::move(request), std::nullopt));
  co_return std::move(response.backup);
}

Task<Result<BackupResult>> LocalVolumeBackups::run_on_source(BackupTask task) {
  CO_TRY(CopyTask paths, co_await copies_.locate_files(task.source.storage));
  co_return co_await run(std::move(task), std::move(paths));
}

Task<Result<void>> LocalVolumeBackups::run_on_snapshot(BackupTask::Step step,
                                                       container::DriveSnapshot snapshot) {
  BackupTask task{.step = step};
  task.source.storage = {snapshot.drive, snapshot.directory};
  task.source.snapshot = std::move(snapshot);
  CO_TRY_VOID(co_await run_on_source(std::move(task)));
  co_return Result<void>();
}

Task<Result<std::string>> LocalVolumeBackups::open(RepositoryAccess access, bool may_create) {
  BackupTask task{may_create ? BackupTask::Step::create : BackupTask::Step::open,
                  std::move(access)};
  CopyTask paths;
  CO_TRY(BackupResult result, co_await run(std::move(task), std::move(paths)));
  co_return std::move(result.id);
}

Task<Result<container::SavedSnapshot>> LocalVolumeBackups::save(
    RepositoryAccess access, ports::SnapshotSource source, container::VolumeSnapshot description) {
  const core::WallMs at_ms = description.at_ms;
  BackupTask task{.step = BackupTask::Step::save,
                  .access = std::move(access),
                  .snapshot = std::move(description),
                  .source = std::move(source)};
  CO_TRY(const BackupResult result, co_await run_on_source(std::move(task)));
  // Some versions of restic report only the short form of the ID.
  co_return container::SavedSnapshot{result.id.substr(0, container::kShortSnapshotId), at_ms,
                                     result.bytes};
}

Task<Result<std::vector<container::VolumeSnapshot>>> LocalVolumeBackups::list(
    RepositoryAccess access) {
  BackupTask task{BackupTask::Step::list, std::move(access)};
  CopyTask paths;
  CO_TRY(BackupResult result, co_await run(std::move(task), std::move(paths)));
  co_return std::move(result.snapshots);
}

Task<Result<void>> LocalVolumeBackups::stage(RepositoryAccess access, std::string snapshot,
                                             container::Storage storage, std::string staging,
                                             ports::StagedShape shape) {
  CO_TRY(CopyTask paths, co_await copies_.locate_staging(std::move(storage), std::move(staging)));
  paths.shape = shape;
  BackupTask task{BackupTask::Step::stage, std::move(access)};
  task.snapshot.id = std::move(snapshot);
  CO_TRY_VOID(co_await run(std::move(task), std::move(paths)));
  co_return Result<void>();
}

Task<Result<void>> LocalVolumeBackups::expire(RepositoryAccess access,
                                              container::VolumeSnapshot filter,
                                              container::Retention keep) {
  BackupTask task{.step = BackupTask::Step::expire,
                  .access = std::move(access),
                  .snapshot = std::move(filter),
                  .keep = keep};
  CopyTask paths;
  CO_TRY_VOID(co_await run(std::move(task), std::move(paths)));
  co_return Result<void>();
}

Task<Result<void>> LocalVolumeBackups::prune(RepositoryAccess access) {
  BackupTask task{BackupTask::Step::prune, std::move(access)};
  CopyTask paths;
  CO_TRY_VOID(co_await run(std::move(task), std::move(paths)));
  co_return Result<void>();
}

Task<Result<void>> LocalVolumeBackups::flush(container::Storage storage) {
  BackupTask task{.step = BackupTask::Step::flush};
  task.source.storage = std::move(storage);
  CO_TRY_VOID(co_await run_on_source(std::move(task)));
  co_return Result<void>();
}

Task<Result<void>> LocalVolumeBackups::create_snapshot(container::DriveSnapshot snapshot) {
  return run_on_snapshot(BackupTask::Step::create_snapshot, std::move(snapshot));
}

Task<Result<void>> LocalVolumeBackups::observe_snapshot(container::DriveSnapshot snapshot) {
  return run_on_snapshot(BackupTask::Step::observe_snapshot, std::move(snapshot));
}

Task<Result<void>> LocalVolumeBackups::remove_snapshots(container::DriveSnapshot ended) {
  return run_on_snapshot(BackupTask::Step::remove_snapshots, std::move(ended));
}

Task<Result<std::uint64_t>> LocalVolumeBackups::apply_quota(container::Storage storage,
                                                            std::optional<std::uint64_t> bytes) {
  BackupTask task{.step = BackupTask::Step::apply_quota, .quota_bytes = bytes};
  task.source.storage = std::move(storage);
  CO_TRY(const BackupResult result, co_await run_on_source(std::move(task)));
  co_return result.bytes;
}

}  // namespace adapters
