#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "base/drivers/admin/admin_client.h"
#include "streams/node/repository/repository.h"
#include "streams/node/repository/transfer.h"

namespace drivers {

/// The dependencies and settings that `admin backup` and `admin repair` share.
struct BackupClientSetup {
  std::vector<std::shared_ptr<ports::AdminChannel>> nodes;  // Not empty. They are used in turn.
  BackupRepository& repository;
  ports::Timers& timers;
  core::Random& random;
  core::Time timeout{};  // Without progress. 0: a failure is not retried.
  ObjectTransferOptions transfer{};
  std::string only_cluster{};  // See BackupInput.
  std::function<void()> on_progress = [] {};
  std::function<void(const std::string&)> on_notice = [](const std::string&) {};
};

/// Whether a new attempt may succeed after this error.
bool is_worth_retrying(const core::Error& error);

/// The pause before the next request of a client that has waited for `waited`. It grows, because
/// the node logs each request.
core::Time backup_poll_pause(core::Time waited, core::Time least);

/// Calls the routes below /admin/backups on one node.
///
/// fenced: the attempt has failed. corrupt: the node's store has lost the data. conflict: the node
/// refuses the request, and a retry will not help.
class BackupRoutes {
 public:
  explicit BackupRoutes(std::shared_ptr<ports::AdminChannel> node)
      : client_(std::move(node), kStreamAdminName) {}

  /// Returns the body of a successful response. `route` is the path after /admin/backups/.
  ports::Task<core::Result<std::string>> post(std::string route, std::string body,
                                              bool is_binary = false);

  const AdminClient& client() const { return client_; }

 private:
  AdminClient client_;
};

}  // namespace drivers
