#pragma once

#include <functional>
#include <string>
#include <vector>

#include "streams/model/repository/backup_loss.h"
#include "streams/node/repository/repository.h"
#include "streams/node/repository/transfer.h"

namespace drivers {

/// A consistent state of a running cluster, whose data objects stay readable.
struct BackupInput {
  core::WallMs began_ms = 0;
  std::vector<std::string> snapshot;
  /// Returns exactly `length` bytes of a data object. corrupt: the store confirms that they are
  /// lost.
  std::function<ports::Task<core::Result<std::string>>(core::ObjectId, std::uint64_t position,
                                                       std::uint64_t length)>
      read;
  std::uint64_t random = 0;                 // Drawn for each attempt.
  std::vector<core::StreamId> truncated{};  // See BackupCut::is_truncated.
  std::string only_cluster{};               // The expected identity; empty: any.
};

struct WrittenBackup {
  stream::BackupSummary summary;
  std::uint64_t objects = 0;
  std::uint64_t reused_objects = 0;  // They were in the repository already.
  std::uint64_t copied_objects = 0;
  std::uint64_t copied_bytes = 0;
  std::vector<stream::RepositoryProblem> damaged{};  // Source objects with unreadable records.
  std::vector<stream::MissingRecords> missing{};
};

/// Writes one backup. It can be killed at any point, and the next backup reuses its copies.
/// The backup is partial if the source has unreadable records.
///
/// conflict: a newer backup or a prune has abandoned this backup, or the cluster is not the
/// expected one.
ports::Task<core::Result<WrittenBackup>> write_backup(BackupRepository& repository,
                                                      ObjectTransfer& transfer, BackupInput input);

}  // namespace drivers
