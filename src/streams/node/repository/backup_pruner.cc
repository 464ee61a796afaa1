#include "streams/node/repository/backup_pruner.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/core/check.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

/// Objects that no manifest refers to, as far as is known.
struct RepositoryGarbage {
  BackupRepository::Copies copies;
  std::set<std::string> snapshots;                                 // Backup IDs.
  std::map<std::string, std::vector<ports::ObjectInfo>> salvaged;  // By backup ID.

  std::vector<std::string> copy_names() const {
    std::vector<std::string> names;
    for (const auto& [key, stored] : copies) {
      for (const stream::ObjectCopy& copy : stored) names.push_back(copy.name);
    }
    return names;
  }
};

core::Result<void> require_readable(const stream::BackupCatalog& catalog) {
  if (catalog.unreadable.empty()) return {};
  return core::fail(
      Errc::corrupt,
      fmt::format("{}. The objects of that backup are unknown, so none can be pruned. "
                  "Repair or delete the manifest, and prune again",
                  catalog.unreadable.front().reason));
}

/// Removes from `garbage` the objects of all pending and complete backups except `ignored`.
Task<core::Result<void>> spare_referenced(BackupRepository& repository, RepositoryGarbage& garbage,
                                          std::set<std::string> ignored) {
  const BackupRepository::ManifestVisitor spare = [&](const stream::BackupManifest& manifest) {
    if (ignored.contains(manifest.summary.id)) return;
    garbage.snapshots.erase(manifest.summary.id);
    garbage.salvaged.erase(manifest.summary.id);
    for (const stream::ManifestObject& object : manifest.objects) {
      garbage.copies.erase(stream::copy_key(manifest.summary.cluster, object));
    }
  };
  CO_TRY(const stream::BackupCatalog catalog, co_await repository.read_catalog(spare));
  co_return require_readable(catalog);
}

Task<core::Result<RepositoryGarbage>> list_contents(BackupRepository& repository) {
  const std::string copies = stream::kCopyPrefix;
  const std::string snapshots = stream::kBackupSnapshotPrefix;
  const std::string salvaged = stream::kSalvagedPrefix;
  RepositoryGarbage listed;
  CO_TRY(listed.copies, co_await repository.list_copies(copies));
  CO_TRY(const std::vector<std::string> ids, co_await repository.list_ids(snapshots));
  listed.snapshots.insert(ids.begin(), ids.end());
  CO_TRY(const auto objects, co_await repository.store().list(salvaged));
  for (const ports::ObjectInfo& object : objects) {
    if (const auto id = stream::backup_of_salvaged(object.name))
      listed.salvaged[*id].push_back(object);
  }
  co_return listed;
}

/// The backups that are deleted in favor of the newest one of `cluster`.
std::vector<std::string> replaced_backups(const stream::BackupCatalog& catalog,
                                          const stream::PrunePlan& plan,
                                          const stream::PrunePolicy& policy,
                                          core::ClusterIdentity cluster) {
  const std::set<std::string> expired(plan.expired.begin(), plan.expired.end());
  std::vector<std::string> replaced;
  for (const stream::BackupSummary& backup : catalog.backups) {
    const bool is_related = backup.cluster == cluster || backup.cluster == policy.dropped;
    if (is_related && expired.contains(backup.id)) replaced.push_back(backup.id);
  }
  return replaced;
}

/// For each key, the number of the backups `ids` that need an intact copy with that key.
Task<core::Result<std::map<std::string, std::size_t>>> count_key_users(
    BackupRepository& repository, std::vector<std::string> ids) {
  const std::string prefix = stream::kManifestPrefix;
  std::map<std::string, std::size_t> users;
  for (const std::string& id : ids) {
    auto read = co_await repository.read_manifest(prefix, id);
    if (!read && read.error().code == Errc::not_found) continue;  // Another prune deleted it.
    CO_TRY(const stream::BackupManifest manifest, std::move(read));
    for (const stream::ManifestObject& object : manifest.objects) {
      if (object.state != stream::CopyState::intact) continue;
      users[stream::copy_key(manifest.summary.cluster, object)] += 1;
    }
  }
  co_return users;
}

/// Proves that backup `id` can be restored if any of `replaced` can. An object that they all need
/// is not read, because its corruption would affect them all.
Task<core::Result<void>> check_successor(BackupRepository& repository,
                                         const BackupRepository::Copies& copies, std::string id,
                                         std::vector<std::string> replaced) {
  const std::string prefix = stream::kManifestPrefix;
  CO_TRY(const auto manifest, co_await repository.read_manifest(prefix, id));
  CO_TRY_VOID(co_await repository.read_view(manifest));
  CO_TRY(auto users, co_await count_key_users(repository, replaced));
  for (const stream::ManifestObject& object : manifest.objects) {
    const std::string key = stream::copy_key(manifest.summary.cluster, object);
    const bool is_listed =
        object.state == stream::CopyState::intact && copies.contains(key) &&
        std::ranges::count(copies.at(key), object.size, &stream::ObjectCopy::size) > 0;
    if (is_listed && users[key] == replaced.size()) continue;
    CO_TRY_VOID(co_await repository.read_object(manifest.summary, object, copies));
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> remove_manifests(BackupRepository& repository, stream::PrunePlan plan) {
  std::vector<std::string> pending;
  for (const std::string& id : plan.abandoned) {
    // If the backup has just completed, its manifest protects its objects.
    CO_TRY_VOID(co_await repository.abandon(id));
    pending.push_back(stream::kPendingPrefix + id);
  }
  for (const std::string& id : plan.finished) pending.push_back(stream::kPendingPrefix + id);
  CO_TRY_VOID(co_await repository.store().remove_all(std::move(pending)));
  std::vector<std::string> expired;
  expired.reserve(plan.expired.size());
  for (const std::string& id : plan.expired) expired.push_back(stream::kManifestPrefix + id);
  co_return co_await repository.store().remove_all(std::move(expired));
}

/// A backup writes its pending manifest and then reads the notices, and a prune writes its notice
/// and then reads the manifests. At least one of the two therefore sees the other.
Task<core::Result<void>> remove_garbage(BackupRepository& repository, RepositoryGarbage& garbage,
                                        std::string notice) {
  if (garbage.copies.empty() && garbage.snapshots.empty() && garbage.salvaged.empty()) {
    co_return core::Result<void>();
  }
  std::vector<std::string> announced = garbage.copy_names();
  CO_TRY_VOID(co_await repository.write(notice, stream::encode_string_list(announced)));
  const std::set<std::string> none;
  auto spared = co_await spare_referenced(repository, garbage, none);
  if (!spared) {
    (void)co_await repository.store().remove(notice);  // No deletion has been sent.
    co_return spared;
  }
  std::vector<std::string> names = garbage.copy_names();
  std::ranges::sort(announced);
  for (const std::string& name : names) CHECK(std::ranges::binary_search(announced, name));
  for (const std::string& id : garbage.snapshots) {
    names.push_back(stream::kBackupSnapshotPrefix + id);
  }
  for (const auto& of_backup : garbage.salvaged) {
    for (const ports::ObjectInfo& copy : of_backup.second) names.push_back(copy.name);
  }
  CO_TRY_VOID(co_await repository.store().remove_all(std::move(names)));
  co_return co_await repository.store().remove(std::move(notice));
}

/// The notice of a killed prune is obsolete once all its copies are gone.
Task<core::Result<void>> remove_obsolete_notices(BackupRepository& repository) {
  CO_TRY(const auto notices, co_await repository.read_prune_notices());
  if (notices.empty()) co_return core::Result<void>();
  const std::string prefix = stream::kCopyPrefix;
  CO_TRY(const auto objects, co_await repository.store().list(prefix));
  const auto exists = [&objects](const std::string& name) {
    return std::ranges::binary_search(objects, name, {}, &ports::ObjectInfo::name);
  };
  std::vector<std::string> obsolete;
  for (const auto& notice : notices) {
    if (std::ranges::none_of(notice.second, exists)) obsolete.push_back(notice.first);
  }
  co_return co_await repository.store().remove_all(std::move(obsolete));
}

}  // namespace

Task<core::Result<PruneResult>> prune_backups(BackupRepository& repository, PruneRequest request) {
  const BackupRepository::ManifestVisitor no_visitor;
  CO_TRY(const stream::BackupCatalog catalog, co_await repository.read_catalog(no_visitor));
  CO_TRY_VOID(require_readable(catalog));
  if (!request.dropped_cluster.empty()) {
    CO_TRY(request.policy.dropped,
           stream::find_droppable_cluster(catalog, request.dropped_cluster));
  }
  const std::string& only = request.policy.only_cluster;
  const auto identity = [](const stream::BackupSummary& one) { return core::text_of(one.cluster); };
  if (!only.empty() && std::ranges::count(catalog.backups, only, identity) == 0) {
    co_return core::fail(Errc::not_found, "the repository has no backup of cluster " + only);
  }
  PruneResult result;
  result.plan = stream::plan_prune(catalog, request.policy, request.now);
  result.kept = catalog.backups.size() - result.plan.expired.size();

  CO_TRY(RepositoryGarbage garbage, co_await list_contents(repository));
  for (const stream::BackupSummary& backup : catalog.backups) {
    if (std::ranges::count(result.plan.newest, backup.id) == 0) continue;
    auto replaced = replaced_backups(catalog, result.plan, request.policy, backup.cluster);
    auto checked =
        co_await check_successor(repository, garbage.copies, backup.id, std::move(replaced));
    if (!checked && checked.error().code == Errc::corrupt) {
      checked.error().context = fmt::format(
          "the newest backup, {}, cannot be restored, so nothing was pruned: {}. Delete any "
          "corrupt data object from the repository, make a new backup, and prune again",
          backup.id, checked.error().context);
    }
    CO_TRY_VOID(checked);
  }
  std::set<std::string> leaving(result.plan.expired.begin(), result.plan.expired.end());
  leaving.insert(result.plan.abandoned.begin(), result.plan.abandoned.end());
  CO_TRY_VOID(co_await spare_referenced(repository, garbage, std::move(leaving)));

  if (!request.is_dry_run) {
    CO_TRY_VOID(co_await remove_manifests(repository, result.plan));
    const std::string notice =
        stream::kPruneNoticePrefix + stream::make_backup_id(request.now.date_ms(), request.random);
    CO_TRY_VOID(co_await remove_garbage(repository, garbage, notice));
    CO_TRY_VOID(co_await remove_obsolete_notices(repository));
  }
  for (const auto& stored : garbage.copies) {
    result.objects += stored.second.size();
    for (const stream::ObjectCopy& copy : stored.second) result.bytes += copy.size;
  }
  for (const auto& of_backup : garbage.salvaged) {
    result.objects += of_backup.second.size();
    for (const ports::ObjectInfo& copy : of_backup.second) result.bytes += copy.size;
  }
  co_return result;
}

}  // namespace drivers
