#include "streams/model/repository/backup_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/core/check.h"
#include "streams/model/repository/repository_names.h"

namespace stream {
namespace {

/// Whether the backup is dated in the future although a backup with a plausible date came after it.
bool is_misdated(const BackupCatalog& catalog, const BackupSummary& backup, core::WallMs now_ms) {
  if (!core::is_from_the_future(backup.began_ms, now_ms)) return false;
  return std::ranges::any_of(catalog.backups, [&](const BackupSummary& other) {
    return other.cluster == backup.cluster && other.index > backup.index && !other.is_partial &&
           !core::is_from_the_future(other.began_ms, now_ms);
  });
}

}  // namespace

core::Result<std::string> choose_newest_backup(const BackupCatalog& catalog, core::WallMs now_ms) {
  for (const RepositoryProblem& problem : catalog.unreadable) {
    if (!problem.object.starts_with(kManifestPrefix)) continue;
    return core::fail(core::Errc::corrupt,
                      fmt::format("cannot determine the newest backup because {} is corrupt ({}); "
                                  "choose a backup with --backup",
                                  problem.object, problem.reason));
  }
  if (catalog.backups.empty()) {
    return core::fail(core::Errc::invalid, "the repository has no complete backup");
  }
  std::set<core::ClusterIdentity> clusters;
  std::vector<std::string> newest;
  for (const BackupSummary& backup : catalog.backups) {
    if (!clusters.insert(backup.cluster).second) continue;
    newest.push_back(
        fmt::format("{} of {} ({})", backup.id, backup.label, core::text_of(backup.cluster)));
  }
  if (clusters.size() == 1) {
    const auto is_plausible = [&](const auto& one) { return !is_misdated(catalog, one, now_ms); };
    return std::ranges::find_if(catalog.backups, is_plausible)->id;
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("the repository has backups of {} clusters; choose one with "
                                "--backup. The newest are {}",
                                clusters.size(), fmt::join(newest, ", ")));
}

PrunePlan plan_prune(const BackupCatalog& catalog, PrunePolicy policy,
                     const core::PlausibleTime& now) {
  struct Source {
    core::WallMs newest_ms = 0;
    core::Index furthest{};
    std::uint64_t seen = 0;
  };
  const auto is_foreign = [&policy](const BackupSummary& backup) {
    return !policy.only_cluster.empty() && core::text_of(backup.cluster) != policy.only_cluster;
  };
  PrunePlan plan;
  std::map<core::ClusterIdentity, Source> sources;
  std::set<std::string> complete;
  for (const BackupSummary& backup : catalog.backups) {
    complete.insert(backup.id);
    if (backup.is_partial || backup.cluster == policy.dropped || is_foreign(backup)) continue;
    if (is_misdated(catalog, backup, now.date_ms())) continue;
    const auto [at, is_newest] = sources.try_emplace(backup.cluster);
    if (is_newest) plan.newest.push_back(backup.id);
    if (!now.is_future(backup.began_ms)) {
      at->second.newest_ms = std::max(at->second.newest_ms, backup.began_ms);
    }
    at->second.furthest = std::max(at->second.furthest, backup.index);
  }
  for (const BackupSummary& backup : catalog.backups) {
    if (backup.cluster == policy.dropped) plan.expired.push_back(backup.id);
    if (!sources.contains(backup.cluster) || is_misdated(catalog, backup, now.date_ms())) continue;
    Source& source = sources.at(backup.cluster);
    const bool is_recent = source.seen < std::max<std::uint64_t>(policy.keep, 1);
    if (!backup.is_partial) source.seen += 1;
    const bool is_young =
        policy.older_than_ms > 0 &&
        !now.has_aged(backup.began_ms + 1, static_cast<core::WallMs>(policy.older_than_ms));
    // If the source's clock was set back, the latest backup is not the one with the latest time.
    const bool is_furthest = backup.index >= source.furthest;
    if (is_recent || is_young || is_furthest) continue;
    CHECK(source.seen > (backup.is_partial ? 0U : 1U));  // A newer complete backup stays.
    plan.expired.push_back(backup.id);
  }
  for (const BackupSummary& backup : catalog.pending) {
    if (is_foreign(backup)) continue;
    const auto source = sources.find(backup.cluster);
    const bool is_superseded =
        source != sources.end() && source->second.newest_ms > backup.began_ms;
    if (complete.contains(backup.id)) {
      plan.finished.push_back(backup.id);
    } else if (is_superseded || backup.cluster == policy.dropped ||
               now.has_aged(backup.began_ms + 1, kMaxPendingMs)) {
      plan.abandoned.push_back(backup.id);
    }
  }
  return plan;
}

core::Result<core::ClusterIdentity> find_droppable_cluster(const BackupCatalog& catalog,
                                                           std::string_view text) {
  bool has_successor = false;
  for (const BackupSummary& backup : catalog.backups) {
    if (core::text_of(backup.cluster) != text) {
      has_successor = has_successor || !backup.is_partial;
      continue;
    }
    if (has_successor) return backup.cluster;
    return core::fail(
        core::Errc::invalid,
        fmt::format("cannot delete the backups of cluster {}: no other cluster has a complete "
                    "backup that is newer than {}. Back up the new cluster first",
                    text, backup.id));
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("the repository has no backup of cluster {}; `clouduler admin "
                                "backups --from URL` shows the identities in the column `cluster`",
                                text));
}

}  // namespace stream
