#include "sim/containers/volumes/sim_volume_backups.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/containers/volumes/sim_volume_copies.h"

namespace sim {

using container::DriveSnapshot;
using container::Storage;
using container::VolumeSnapshot;
using core::Errc;
using core::Result;
using ports::RepositoryAccess;
using ports::Task;

namespace {

constexpr core::Time kBackupStepTime = std::chrono::milliseconds(10);

}  // namespace

Task<Result<void>> SimVolumeBackups::step(std::string drive) {
  co_await timers_.sleep_until(timers_.now() + kBackupStepTime);
  co_return volumes_.check_access({std::move(drive), ""});
}

Task<Result<std::string>> SimVolumeBackups::open(RepositoryAccess access, bool may_create) {
  co_await timers_.sleep_until(timers_.now() + kBackupStepTime);
  if (shared_.repository_id.empty() && may_create) {
    shared_.repository_id = fmt::format("{:064x}", shared_.next_id++);
    shared_.password = access.password;
  }
  if (shared_.repository_id.empty() || access.password != shared_.password) {
    co_return core::fail(Errc::conflict, "cannot open " + access.location);
  }
  if (access.id.empty() || access.id == shared_.repository_id) co_return shared_.repository_id;
  co_return core::fail(Errc::conflict, access.location + " holds another repository");
}

Task<Result<container::SavedSnapshot>> SimVolumeBackups::save(RepositoryAccess access,
                                                              ports::SnapshotSource source,
                                                              VolumeSnapshot description) {
  CO_TRY_VOID(co_await open(std::move(access), false));
  CO_TRY_VOID(co_await step(source.storage.drive));
  const SimData* files = volumes_.data_of(source.storage);
  if (!source.snapshot.name.empty()) {
    const auto taken = shared_.drive_snapshots.find(source.snapshot.name);
    const bool is_there =
        taken != shared_.drive_snapshots.end() && taken->second.contains(source.storage);
    files = is_there ? &taken->second.at(source.storage) : nullptr;
  }
  if (files == nullptr) co_return core::fail(Errc::not_found, source.storage.path + " is missing");
  description.id = fmt::format("{:08x}{:056}", shared_.next_id++, 0);
  shared_.snapshots.push_back({description, *files});
  shared_.snapshots.back().files.erase(kQuotaFile);
  co_return container::SavedSnapshot{description.id.substr(0, container::kShortSnapshotId),
                                     description.at_ms, files->size()};
}

Task<Result<std::vector<VolumeSnapshot>>> SimVolumeBackups::list(RepositoryAccess access) {
  CO_TRY_VOID(co_await open(std::move(access), false));
  std::vector<VolumeSnapshot> descriptions;
  descriptions.reserve(shared_.snapshots.size());
  for (const SimBackupStorage::Saved& one : shared_.snapshots) {
    descriptions.push_back(one.description);
  }
  co_return descriptions;
}

Task<Result<void>> SimVolumeBackups::stage(RepositoryAccess access, std::string snapshot,
                                           Storage storage, std::string staging,
                                           ports::StagedShape /*shape*/) {
  CO_TRY_VOID(co_await open(std::move(access), false));
  CO_TRY_VOID(co_await step(storage.drive));
  const Storage staged = SimVolumeCopies::staging_of(storage, staging);
  volumes_.provide(staged) = SimData{{"incomplete", ""}};
  CO_TRY_VOID(co_await step(storage.drive));
  for (const SimBackupStorage::Saved& one : shared_.snapshots) {
    if (one.description.id != snapshot) continue;
    volumes_.provide(staged) = one.files;
    co_return Result<void>();
  }
  co_return core::fail(Errc::conflict, "the repository has no snapshot " + snapshot);
}

Task<Result<void>> SimVolumeBackups::expire(RepositoryAccess access, VolumeSnapshot filter,
                                            container::Retention keep) {
  CO_TRY_VOID(co_await open(std::move(access), false));
  const auto matches = [&filter](const SimBackupStorage::Saved& one) {
    return one.description.volume == filter.volume && one.description.cluster == filter.cluster &&
           (filter.node.empty() || one.description.node == filter.node);
  };
  while (std::ranges::count_if(shared_.snapshots, matches) > keep.last) {
    shared_.snapshots.erase(std::ranges::find_if(shared_.snapshots, matches));
  }
  co_return Result<void>();
}

Task<Result<void>> SimVolumeBackups::prune(RepositoryAccess access) {
  CO_TRY_VOID(co_await open(std::move(access), false));
  co_return Result<void>();
}

Task<Result<void>> SimVolumeBackups::flush(Storage storage) {
  CO_TRY_VOID(co_await step(storage.drive));
  if (auto cached = cache.extract(storage)) volumes_.provide(storage).merge(cached.mapped());
  co_return Result<void>();
}

Task<Result<void>> SimVolumeBackups::create_snapshot(DriveSnapshot snapshot) {
  co_await timers_.sleep_until(timers_.now() + snapshot_takes);
  CO_TRY_VOID(co_await step(snapshot.drive));
  const auto [taken, is_new] = shared_.drive_snapshots.try_emplace(snapshot.name);
  for (const auto& [storage, files] : volumes_.all()) {
    const bool is_inside =
        storage.drive == snapshot.drive && storage.path.starts_with(snapshot.directory);
    if (is_new && is_inside) taken->second[storage] = *files;
  }
  co_return Result<void>();
}

Task<Result<void>> SimVolumeBackups::observe_snapshot(DriveSnapshot snapshot) {
  CO_TRY_VOID(co_await step(snapshot.drive));
  if (shared_.drive_snapshots.contains(snapshot.name)) co_return Result<void>();
  co_return core::fail(Errc::not_found, "cannot find the snapshot " + snapshot.name);
}

Task<Result<void>> SimVolumeBackups::remove_snapshots(DriveSnapshot ended) {
  CO_TRY_VOID(co_await step(ended.drive));
  std::erase_if(shared_.drive_snapshots,
                [&ended](const auto& entry) { return is_leftover_snapshot(entry.first, ended); });
  co_return Result<void>();
}

Task<Result<std::uint64_t>> SimVolumeBackups::apply_quota(Storage storage,
                                                          std::optional<std::uint64_t> bytes) {
  CO_TRY_VOID(co_await step(storage.drive));
  SimData* files = volumes_.data_of(storage);
  if (files == nullptr) co_return core::fail(Errc::not_found, storage.path + " is missing");
  if (bytes) (*files)[kQuotaFile] = std::to_string(*bytes);
  co_return files->size();
}

}  // namespace sim
