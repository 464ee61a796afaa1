#include "containers/adapters/volume_backups/local_volume_backups.h"

namespace adapters {

using core::Result;
using ports::RepositoryAccess;
using ports::Task;

template <auto kFunction, class Argument>
Task<std::invoke_result_t<decltype(kFunction), CopyTask, Argument>>
LocalVolumeBackups::run_on_storage(container::Storage storage, Argument argument) {
  CO_TRY(const CopyTask paths, co_await copies_.locate_files(std::move(storage)));
  co_return co_await run<kFunction>(paths, argument);
}

Task<Result<std::string>> LocalVolumeBackups::open(RepositoryAccess access, bool may_create) {
  return run<open_restic_repository>(ResticRepository{access, cache_directory_}, may_create);
}

Task<Result<container::SavedSnapshot>> LocalVolumeBackups::save(
    RepositoryAccess access, ports::SnapshotSource source, container::VolumeSnapshot description) {
  CO_TRY(const CopyTask paths, co_await copies_.locate_files(source.storage));
  const ResticRepository repository{access, cache_directory_};
  co_return co_await run<save_snapshot>(repository, paths, source, description);
}

Task<Result<std::vector<container::VolumeSnapshot>>> LocalVolumeBackups::list(
    RepositoryAccess access) {
  return run<list_snapshots>(ResticRepository{access, cache_directory_});
}

Task<Result<void>> LocalVolumeBackups::stage(RepositoryAccess access, std::string snapshot,
                                             container::Storage storage, std::string staging,
                                             ports::StagedShape shape) {
  CO_TRY(CopyTask paths, co_await copies_.locate_staging(std::move(storage), std::move(staging)));
  paths.shape = shape;
  const ResticRepository repository{access, cache_directory_};
  co_return co_await run<stage_snapshot>(repository, paths, snapshot);
}

Task<Result<void>> LocalVolumeBackups::expire(RepositoryAccess access,
                                              container::VolumeSnapshot filter,
                                              container::Retention keep) {
  return run<expire_snapshots>(ResticRepository{access, cache_directory_}, filter, keep);
}

Task<Result<void>> LocalVolumeBackups::prune(RepositoryAccess access) {
  return run<prune_repository>(ResticRepository{access, cache_directory_});
}

Task<Result<void>> LocalVolumeBackups::flush(container::Storage storage) {
  return run_on_storage<flush_cephfs_path>(storage, storage.path);
}

Task<Result<void>> LocalVolumeBackups::create_snapshot(container::DriveSnapshot snapshot) {
  return run_on_storage<create_cephfs_snapshot>({snapshot.drive, snapshot.directory},
                                                snapshot.name);
}

Task<Result<void>> LocalVolumeBackups::observe_snapshot(container::DriveSnapshot snapshot) {
  return run_on_storage<observe_cephfs_snapshot>({snapshot.drive, snapshot.directory},
                                                 snapshot.name);
}

Task<Result<void>> LocalVolumeBackups::remove_snapshots(container::DriveSnapshot ended) {
  return run_on_storage<remove_cephfs_snapshots>({ended.drive, ended.directory}, ended);
}

Task<Result<std::uint64_t>> LocalVolumeBackups::apply_quota(container::Storage storage,
                                                            std::optional<std::uint64_t> bytes) {
  return run_on_storage<apply_cephfs_quota>(std::move(storage), bytes);
}

}  // namespace adapters
