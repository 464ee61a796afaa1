#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "streams/cli/cleaner/compaction_report.h"

namespace app {

/// Calls the compaction routes of a node's admin listener.
class CompactionClient {
 public:
  explicit CompactionClient(AdminClient& client) : client_(client) {}

  /// The names of all topics whose cleanup.policy includes compact.
  ports::Task<core::Result<std::vector<std::string>>> topics();

  /// The topic's status, including the details from each owner that responds.
  ports::Task<core::Result<CompactionStatus>> status(std::string topic);

  /// Without `topic`, it enables compaction for all topics.
  ports::Task<core::Result<void>> enable(std::optional<std::string> topic);

  /// Returns the request's index in the command log.
  ports::Task<core::Result<std::uint64_t>> request(std::string topic);

 private:
  AdminClient& client_;
};

}  // namespace app
