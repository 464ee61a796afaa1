#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/plausible_time.h"
#include "streams/model/repository/manifest.h"

namespace stream {

/// An object of the repository that is corrupt or missing.
struct RepositoryProblem {
  std::string object;
  std::string reason;
  bool operator==(const RepositoryProblem&) const = default;
};

struct BackupCatalog {
  std::vector<BackupSummary> backups;  // Complete and partial backups, newest first.
  std::vector<BackupSummary> pending;  // Running or killed backups.
  std::vector<RepositoryProblem> unreadable;
};

/// The ID of the backup to restore when the operator has named none. A backup that is dated in
/// the future is passed over if another one is further in the command log.
///
/// invalid: there is no backup, or the choice is ambiguous. corrupt: a manifest is unreadable.
core::Result<std::string> choose_newest_backup(const BackupCatalog& catalog, core::WallMs now_ms);

/// A backup is deleted only if it is outside both limits. Partial backups do not count toward
/// `keep`. An older backup that is dated in the future stays, and does not count either.
struct PrunePolicy {
  std::uint64_t keep = 1;  // The newest backups of each cluster. At least one is always kept.
  std::uint64_t older_than_ms = 0;
  std::optional<core::ClusterIdentity> dropped{};  // All backups of this cluster are deleted.
  std::string only_cluster{};  // If not empty, the backups of other cluster identities all stay.
};

/// A pending backup counts as killed after this time.
inline constexpr core::WallMs kMaxPendingMs = core::WallMs{7} * 24 * 3600 * 1000;

/// Lists of backup IDs.
struct PrunePlan {
  std::vector<std::string> expired;    // Complete and partial backups to delete.
  std::vector<std::string> abandoned;  // Pending backups that must never complete.
  std::vector<std::string> finished;   // Complete backups whose pending manifest is left over.
  std::vector<std::string> newest;     // The newest complete backup of each remaining cluster.
  bool operator==(const PrunePlan&) const = default;
};

PrunePlan plan_prune(const BackupCatalog& catalog, PrunePolicy policy,
                     const core::PlausibleTime& now);

/// Returns the cluster whose identity is `text`, for PrunePolicy::dropped. invalid: it has no
/// backup, or no other cluster has a newer complete one.
core::Result<core::ClusterIdentity> find_droppable_cluster(const BackupCatalog& catalog,
                                                           std::string_view text);

}  // namespace stream
