#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "streams/node/backup_client/backup_routes.h"
#include "streams/node/repository/backup_writer.h"
#include "streams/protocol/admin/backups.h"

namespace drivers {

/// One attempt of a backup, as requests to the admin listener of the node that coordinates it.
/// Calls may overlap.
///
/// fenced, unavailable and unknown: this attempt has failed, but a new one may succeed.
class BackupSession : public std::enable_shared_from_this<BackupSession> {
 public:
  /// The timers must outlive the executor's work.
  BackupSession(BackupClientSetup setup, std::size_t node)
      : setup_(std::move(setup)), routes_(setup_.nodes.at(node)) {}

  /// Begins the backup, waits until all nodes have stored their records, and downloads the
  /// snapshot. The session renews the backup from then on, until end(). The wait ends at `deadline`
  /// unless the nodes make progress.
  ports::Task<core::Result<BackupInput>> begin(std::string location, std::uint64_t run,
                                               bool skips_wals, core::Time deadline);

  /// Lets the cluster resume garbage collection, and records `completed` if it is set. The node
  /// learns of the first `damaged` objects.
  ports::Task<core::Result<void>> end(std::optional<stream::BackupSummary> completed,
                                      std::vector<stream::RepositoryProblem> damaged);

  /// Whether the node has responded to any request.
  bool has_reached_node() const { return routes_.client().has_reached_node(); }

 private:
  ports::Task<core::Result<std::string>> post(std::string action, ApiJson body);
  ports::Task<core::Result<admin::BackupStatus>> wait_for_cut(core::Time deadline);
  ports::Task<core::Result<std::string>> read_object(core::ObjectId object, std::uint64_t position,
                                                     std::uint64_t length);
  static ports::Task<void> keep_renewing(std::shared_ptr<BackupSession> self);

  const BackupClientSetup setup_;
  BackupRoutes routes_;
  std::optional<core::Error> refusal_;  // The node forgets the reason after a minute.
  std::uint64_t backup_ = 0;            // The node's number for the backup; 0 before it has begun.
  bool has_ended_ = false;
};

}  // namespace drivers
