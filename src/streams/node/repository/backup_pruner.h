#pragma once

#include "streams/node/repository/repository.h"

namespace drivers {

struct PruneRequest {
  stream::PrunePolicy policy;
  bool is_dry_run = false;
  core::PlausibleTime now = core::PlausibleTime::exact(0);
  std::uint64_t random = 0;       // Drawn for each run.
  std::string dropped_cluster{};  // If not empty: the identity for PrunePolicy::dropped.
};

struct PruneResult {
  stream::PrunePlan plan;
  std::uint64_t kept = 0;     // Complete and partial backups that remain.
  std::uint64_t objects = 0;  // Deleted copies of data objects.
  std::uint64_t bytes = 0;    // The size of those copies.
};

/// Deletes old backups and the objects that no other backup needs. It needs no lock, may run
/// concurrently with backups and other prunes, and can be killed at any point.
///
/// corrupt: a manifest is unreadable, or the newest backup is damaged. Nothing was deleted
/// that a remaining backup may need.
ports::Task<core::Result<PruneResult>> prune_backups(BackupRepository& repository,
                                                     PruneRequest request);

}  // namespace drivers
