#pragma once

#include <string>
#include <vector>

#include "streams/node/repository/repository.h"
#include "streams/node/repository/transfer.h"

namespace drivers {

struct BackupVerification {
  std::vector<std::string> intact;   // IDs of the complete backups that can be restored.
  std::vector<std::string> partial;  // IDs of the partial backups that can be restored.
  std::vector<std::string> damaged;  // IDs of the backups that cannot.
  std::vector<stream::RepositoryProblem> problems;
  std::uint64_t objects = 0;  // Distinct data objects.
  std::uint64_t bytes = 0;
};

/// Reads and checks every object of the backup `id`, or of all finished backups if `id` is empty.
/// Shared objects are read once. An error means that the check could not finish.
ports::Task<core::Result<BackupVerification>> verify_backups(BackupRepository& repository,
                                                             ObjectTransfer& transfer,
                                                             std::string id);

}  // namespace drivers
