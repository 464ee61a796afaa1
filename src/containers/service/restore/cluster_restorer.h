#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/drivers/admin/admin_client.h"
#include "containers/service/restore/restore_plan.h"

namespace drivers {

/// Restores a backup through the API of a running cluster.
class ClusterRestorer {
 public:
  /// Returns the difference between two versions of a file, or nothing if they are equal.
  using Diff = std::string (*)(const std::string& path, const std::string& before,
                               const std::string& after);
  using Notice = std::function<void(const std::string& line)>;

  ClusterRestorer(AdminClient& client, Diff diff, Notice notice)
      : client_(client), diff_(diff), notice_(std::move(notice)) {}

  /// unavailable: the cluster has no leader.
  ports::Task<core::Result<void>> check_quorum();

  /// Records in each step what it would change, and changes nothing. Fails if the cluster rejects
  /// the dry run of a step.
  ports::Task<core::Result<void>> compare(std::vector<RestoreStep>& steps);

  /// Sends the compared steps that change something. After a failure, a new comparison finds the
  /// remaining work.
  ports::Task<core::Result<void>> apply(const std::vector<RestoreStep>& steps);

 private:
  ports::Task<core::Result<void>> compare_step(RestoreStep& step);
  /// Returns the lines that report the step.
  ports::Task<core::Result<container::Words>> send_step(const RestoreStep& step);
  ports::Task<core::Result<void>> send_settings(const RestoreStep& step);

  AdminClient& client_;
  Diff diff_;
  Notice notice_;
};

}  // namespace drivers
