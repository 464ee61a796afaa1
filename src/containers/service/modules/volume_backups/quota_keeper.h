#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/service/modules/volume_backups/backup_context.h"

namespace drivers {

/// Sets the quotas of the volumes that this node keeps, and measures their usage. A job gives a
/// volume a new directory, so a quota is set again after each change of the row, and periodically.
class QuotaKeeper {
 public:
  explicit QuotaKeeper(const BackupContext& context) : context_(context) {}

  ports::Task<void> run();

  std::vector<Sample> samples() const;

 private:
  struct Kept {
    core::Index changed{};
    std::uint64_t quota_bytes = 0;
    core::Time due{};
    std::optional<std::uint64_t> used_bytes = std::nullopt;
    std::string problem = {};
  };

  ports::Task<void> keep(container::StatePtr view, std::string name);

  const BackupContext& context_;
  std::map<std::string, Kept> kept_;
};

}  // namespace drivers
