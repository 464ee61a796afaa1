#pragma once

#include <string>

#include "base/ports/command_log.h"
#include "streams/model/repository/backup_loss.h"
#include "streams/node/repository/repository.h"
#include "streams/node/repository/transfer.h"

namespace drivers {

struct RestoreRequest {
  std::string label;                 // The new cluster's --cluster-id.
  std::vector<core::NodeId> owners;  // See stream::RestoredIdentity.
  // Drawn at random, and used unless an earlier run has chosen others.
  core::ClusterIdentity fresh_cluster{};
  core::StoreId fresh_store{};
  std::string database{};          // The name of the command log's database, for its marker.
  std::uint32_t least_format = 0;  // The level that the destination's WAL store needs.
};

struct RestorePorts {
  BackupRepository& repository;
  ObjectTransfer& transfer;
  ports::CommandLog& log;
  ports::ObjectStore& store;
  ports::Timers& timers;
};

/// A backup whose metadata is valid and whose data objects are all listed in the repository.
struct RestorableBackup {
  stream::BackupManifest manifest;
  stream::View view;  // With the loss marks of a partial backup.
  BackupRepository::Copies copies;
  std::vector<stream::MissingRecords> missing;
  std::map<core::ObjectId, std::uint32_t> damaged_copies;  // With the CRC-32C of their bytes.
};

struct RestoreResult {
  core::ClusterIdentity cluster;
  std::uint64_t copied_objects = 0;  // An earlier run copied the others.
  std::uint64_t copied_bytes = 0;
};

/// Loads the backup `id`, or the newest one if `id` is empty.
///
/// conflict: the backup is partial, and `accepts_loss` is not set.
ports::Task<core::Result<RestorableBackup>> load_backup(BackupRepository& repository,
                                                        std::string id, core::WallMs now_ms,
                                                        bool accepts_loss = false);

/// Changes nothing. invalid: `store` is a backup repository.
ports::Task<core::Result<void>> check_not_a_repository(ports::ObjectStore& store);

/// Creates a new cluster from a backup. It can be killed at any point and run again.
///
/// invalid: the destination is in use, and nothing was changed. corrupt: a copy is corrupt.
ports::Task<core::Result<RestoreResult>> restore_backup(RestorePorts with, RestorableBackup backup,
                                                        RestoreRequest request);

}  // namespace drivers
