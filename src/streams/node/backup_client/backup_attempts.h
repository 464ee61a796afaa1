#pragma once

#include <limits>
#include <memory>
#include <string>

#include "streams/node/backup_client/backup_routes.h"
#include "streams/node/repository/backup_writer.h"

namespace drivers {

class BackupSession;

/// One run of `admin backup`. It repeats attempts until one succeeds, a retry cannot help, or the
/// timeout has passed without progress. Each attempt releases its hold on the cluster's objects.
class BackupAttempts {
 public:
  BackupAttempts(BackupClientSetup setup, std::string location)
      : setup_(std::move(setup)), location_(std::move(location)) {}

  ports::Task<core::Result<WrittenBackup>> run();

  /// Releases the hold of the current attempt. No further attempt begins.
  ports::Task<void> stop();

 private:
  ports::Task<core::Result<WrittenBackup>> run_attempt(std::size_t node);
  ports::Task<core::Result<WrittenBackup>> copy();
  void note_copies(const TransferProgress& progress, core::Time attempt_began);
  void extend_deadline();
  bool may_retry(const core::Error& error, std::size_t attempts);

  const BackupClientSetup setup_;
  const std::string location_;
  const std::uint64_t run_ = setup_.random.next() | 1;  // Identifies this run to the nodes.
  std::shared_ptr<BackupSession> session_;
  core::Time deadline_{};
  std::uint64_t fewest_left_ = std::numeric_limits<std::uint64_t>::max();  // Objects to copy.
  bool has_reached_node_ = false;
  bool skips_wals_ = false;
  bool is_stopped_ = false;
};

}  // namespace drivers
