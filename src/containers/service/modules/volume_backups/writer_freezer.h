#pragma once

#include <memory>
#include <set>
#include <string>

#include "containers/service/modules/volume_backups/backup_context.h"

namespace drivers {

/// Freezes and flushes this node's writers for a snapshot. The guard does the freezing, and thaws
/// them at a deadline whatever happens to the daemon.
class WriterFreezer {
 public:
  explicit WriterFreezer(const BackupContext& context) : context_(context) {}

  // They serve FlushWriters, FreezeWriters and ThawWriters.
  ports::Task<core::Result<void>> flush(core::Index id);
  ports::Task<core::Result<void>> freeze(FreezeWriters call);
  ports::Task<core::Result<void>> thaw(ThawWriters call);

 private:
  using Starts = std::set<std::string>;

  struct Frozen {
    core::Index job{};
    std::uint32_t attempt = 0;
    core::Time until{};
    Starts starts = {};
    bool is_flushed = false;
  };

  ports::Task<core::Result<Starts>> running_starts(std::vector<container::Run> runs);
  ports::Task<core::Result<void>> freeze_and_flush(FreezeWriters call,
                                                   std::shared_ptr<Frozen> frozen);
  ports::Task<core::Result<void>> check_still_frozen(ThawWriters call, Starts starts);

  const BackupContext& context_;
  std::shared_ptr<Frozen> frozen_;  // The cluster runs one backup at a time.
};

}  // namespace drivers
