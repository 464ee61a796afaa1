#include "streams/node/repository/backup_restorer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/crc64.h"
#include "streams/engine/log/archive_store.h"
#include "streams/model/object/whole_object.h"
#include "streams/model/repository/restored_view.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/check_view.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/founding/database_recorder.h"
#include "streams/node/recover/generation_markers.h"
#include "streams/node/repository/copy_salvage.h"
#include "streams/node/repository/restore_claim.h"
#include "streams/ports/store_claim.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

constexpr std::size_t kRestoredRowsPerStep = 10'000;

std::unexpected<core::Error> unrestorable(const stream::BackupManifest& manifest,
                                          std::string_view reason) {
  return core::fail(Errc::corrupt,
                    fmt::format("cannot restore backup {}: {}. Find an intact backup with "
                                "`clouduler admin verify-backup`, and choose it with --backup",
                                manifest.summary.id, reason));
}

std::unexpected<core::Error> refuse_damaged_copy(const stream::BackupManifest& manifest,
                                                 std::string_view reason) {
  auto failure = unrestorable(manifest, reason);
  failure.error().context += ", or restore the readable records with --i-accept-loss";
  return failure;
}

std::unexpected<core::Error> refuse_partial(const RestorableBackup& backup) {
  constexpr std::size_t kMaxNamedRanges = 10;  // The error is one line.
  std::vector<std::string> ranges;
  for (const stream::MissingRecords& records : backup.missing) {
    if (ranges.size() < kMaxNamedRanges) ranges.push_back(describe(records));
  }
  if (const std::size_t rest = backup.missing.size() - ranges.size(); rest > 0) {
    ranges.push_back(fmt::format("{} more ranges", rest));
  }
  if (ranges.empty()) ranges.emplace_back("the producer state of a trimmed stream");
  return core::fail(Errc::conflict,
                    fmt::format("backup {} is partial. It lacks {}. Restore it with "
                                "--i-accept-loss, or choose a complete backup with --backup",
                                backup.manifest.summary.id, fmt::join(ranges, "; ")));
}

/// Removes all objects of a cluster whose restore can no longer finish.
Task<core::Result<void>> remove_unfinished_restore(ports::ObjectStore& store,
                                                   core::ClusterIdentity cluster) {
  const std::vector<std::string> prefixes = {stream::archive_prefix(cluster),
                                             stream::data_prefix(cluster),
                                             fmt::format("clusters/{}/", core::text_of(cluster))};
  for (const std::string& prefix : prefixes) {
    CO_TRY(const auto objects, co_await store.list(prefix));
    std::vector<std::string> names;
    names.reserve(objects.size());
    for (const ports::ObjectInfo& object : objects) names.push_back(object.name);
    CO_TRY_VOID(co_await store.remove_all(std::move(names)));
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> restore_object(RestorePorts with, const RestorableBackup& backup,
                                        core::ClusterIdentity cluster,
                                        stream::ManifestObject object) {
  co_await with.transfer.pace(object.size);
  auto reading = backup.damaged_copies.contains(object.id)
                     ? read_damaged_copy(with.repository, backup, object)
                     : with.repository.read_object(backup.manifest.summary, object, backup.copies);
  auto read = co_await std::move(reading);
  if (!read && read.error().code == Errc::corrupt) {
    co_return refuse_damaged_copy(backup.manifest, read.error().context);
  }
  CO_TRY(const core::Bytes bytes, std::move(read));
  const stream::DataObject renamed{cluster, object.life, object.id};
  const auto written =
      co_await with.store.put_if_absent(name_of(renamed), stream::rename_object(bytes, renamed));
  // The identity belongs to this backup, so an existing object has the same content.
  if (!written && written.error().code == Errc::conflict) co_return core::Result<void>();
  co_return written;
}

Task<core::Result<RestoreResult>> restore_objects(RestorePorts with, const RestorableBackup& backup,
                                                  core::ClusterIdentity cluster) {
  CO_TRY(const auto present, co_await with.store.list(stream::data_prefix(cluster)));
  RestoreResult result{cluster};
  std::vector<const stream::ManifestObject*> missing;
  std::vector<std::uint64_t> sizes;
  for (const stream::ManifestObject& object : backup.manifest.objects) {
    const stream::DataObject renamed{cluster, object.life, object.id};
    if (!backup.view.objects.find(object.id)->is_needed() ||
        std::ranges::binary_search(present, name_of(renamed), {}, &ports::ObjectInfo::name)) {
      continue;
    }
    missing.push_back(&object);
    sizes.push_back(object.size);
    result.copied_objects += 1;
    result.copied_bytes += object.size;
  }
  const ObjectTransfer::Job job = [&](std::size_t i) {
    return restore_object(with, backup, cluster, *missing[i]);
  };
  CO_TRY_VOID(co_await with.transfer.run(std::move(sizes), job));
  co_return result;
}

ports::LogSnapshot restored_snapshot(const stream::ViewPtr& view) {
  stream::SnapshotWriter writer(view);
  for (bool is_done = false; !is_done;) is_done = writer.step(kRestoredRowsPerStep);
  ports::LogSnapshot snapshot{view->applied, 0, std::move(writer).finish()};
  snapshot.checksum = core::extend_crc64(0, snapshot.parts.front());
  return snapshot;
}

/// Archives the state, and then makes it the content of the command log.
Task<core::Result<void>> commit_restore(RestorePorts with, stream::ViewPtr view) {
  // The copy depends on no WAL and no archived entry of its source.
  CHECK(view->nodes.lives.empty() && view->archive.snapshot == view->applied);
  ports::LogSnapshot snapshot = restored_snapshot(view);
  CO_TRY_VOID(co_await write_snapshot(with.store, view, snapshot.checksum));
  const core::ClusterIdentity cluster = view->nodes.cluster.identity;
  // The copy keeps the source's generation, and the markers of a cluster have no gaps.
  CO_TRY_VOID(co_await create_generation_markers(with.store, cluster, view->archive.generation));
  CO_TRY(const auto archived, co_await list_archive(with.store, stream::archive_prefix(cluster)));
  std::vector<std::string> of_killed_runs;
  for (const stream::ArchiveName& name : archived) {
    if (name.index < view->applied) of_killed_runs.push_back(name_of(name));
  }
  CO_TRY_VOID(co_await with.store.remove_all(std::move(of_killed_runs)));
  const auto replaced = co_await with.log.replace(std::move(snapshot));
  if (replaced || replaced.error().code != Errc::conflict) co_return replaced;
  co_return core::fail(Errc::conflict,
                       "a later restore has taken over the destination's command log, so this one "
                       "has stopped");
}

}  // namespace

Task<core::Result<void>> check_not_a_repository(ports::ObjectStore& store) {
  const std::string name = stream::kRepositoryMarker;
  const auto marker = co_await store.head(name);
  if (marker) {
    co_return core::fail(Errc::invalid,
                         "the destination's object store is a backup repository; set --storage to "
                         "another directory or bucket");
  }
  if (marker.error().code == Errc::not_found) co_return core::Result<void>();
  co_return std::unexpected(marker.error());
}

Task<core::Result<RestorableBackup>> load_backup(BackupRepository& repository, std::string id,
                                                 core::WallMs now_ms, bool accepts_loss) {
  if (id.empty()) {
    const BackupRepository::ManifestVisitor no_visitor;
    CO_TRY(const stream::BackupCatalog catalog, co_await repository.read_catalog(no_visitor));
    CO_TRY(id, stream::choose_newest_backup(catalog, now_ms));
  }
  RestorableBackup backup;
  const std::string prefix = stream::kManifestPrefix;
  CO_TRY(backup.manifest, co_await repository.read_manifest(prefix, id));
  auto view = co_await repository.read_view(backup.manifest);
  if (!view && view.error().code == Errc::corrupt) {
    co_return unrestorable(backup.manifest, view.error().context);
  }
  CO_TRY(backup.view, std::move(view));
  const std::uint32_t level = backup.view.nodes.cluster.format_level;
  if (level > cluster::kNewestFormat) {
    co_return core::fail(Errc::invalid,
                         fmt::format("backup {} has format level {}, but this release supports "
                                     "levels up to {}; restore it with a newer release",
                                     id, level, cluster::kNewestFormat));
  }
  const core::ClusterIdentity source = backup.manifest.summary.cluster;
  CO_TRY(backup.copies, co_await repository.list_copies(stream::copy_prefix(source)));
  for (const stream::ManifestObject& object : backup.manifest.objects) {
    if (object.state != stream::CopyState::intact || accepts_loss) continue;
    const std::string key = stream::copy_key(source, object);
    if (!backup.copies.contains(key))
      co_return refuse_damaged_copy(backup.manifest, key + " is missing");
  }
  backup.missing = stream::missing_records(backup.view, backup.manifest);
  if (backup.manifest.summary.is_partial && !accepts_loss) co_return refuse_partial(backup);
  const auto marked = stream::mark_backup_losses(backup.view, backup.manifest);
  if (!marked) co_return unrestorable(backup.manifest, marked.error().context);
  if (accepts_loss) CO_TRY_VOID(co_await mark_damaged_copies(repository, backup));
  co_return backup;
}

Task<core::Result<RestoreResult>> restore_backup(RestorePorts with, RestorableBackup backup,
                                                 RestoreRequest request) {
  CO_TRY_VOID(co_await check_not_a_repository(with.store));
  CO_TRY(
      const RestoreClaim claim,
      co_await claim_log_for_restore(with.log, backup.manifest.summary.id, request.fresh_cluster));
  for (const core::ClusterIdentity other : claim.superseded) {
    CO_TRY_VOID(co_await remove_unfinished_restore(with.store, other));
  }
  CO_TRY(const RestoreResult result, co_await restore_objects(with, backup, claim.cluster));
  const MarkerStores stores(1, &with.store);
  const stream::DatabaseMarker database{request.label, request.database};
  CO_TRY_VOID(co_await record_database(stores, claim.cluster, database));
  const ports::StoreClaim marker{core::StoreKind::objects, claim.cluster, request.fresh_store,
                                 true};
  CO_TRY_VOID(co_await ports::claim_store(with.store, marker));

  // No node could start at a lower level, so none could finalize the upgrade.
  std::uint32_t& level = backup.view.nodes.cluster.format_level;
  const std::uint32_t before = std::exchange(level, std::max(level, request.least_format));
  stream::start_features(backup.view, before);
  const stream::RestoredIdentity identity{claim.cluster, request.label, request.owners,
                                          next(claim.index), with.timers.wall_now()};
  const stream::ViewPtr view =
      std::make_shared<stream::View>(stream::restored_view(std::move(backup.view), identity));
  if (const std::string broken = stream::broken_invariant(*view); !broken.empty()) {
    co_return unrestorable(backup.manifest, "the restored state is inconsistent: " + broken);
  }
  CO_TRY_VOID(co_await commit_restore(with, view));
  co_return result;
}

}  // namespace drivers
