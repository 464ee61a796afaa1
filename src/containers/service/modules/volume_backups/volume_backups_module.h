#pragma once

#include <set>
#include <string>
#include <vector>

#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/service/modules/volume_backups/backup_work.h"
#include "containers/service/modules/volume_backups/quota_keeper.h"
#include "containers/service/modules/volume_backups/writer_freezer.h"

namespace drivers {

/// Backs up and restores volumes, and keeps their quotas; see docs/internals/volume-backups.md.
class VolumeBackupsModule final : public Module {
 public:
  /// Extends the node's volume jobs with backups and restores.
  explicit VolumeBackupsModule(const BackupContext& context);

  ports::Task<void> run() override;
  std::vector<Sample> samples() const override;

  const BackupContext& context() const { return context_; }

  /// Opens the repository on the job's worker, and then begins the job. Returns its ID.
  /// unavailable: a volume has changed, or another backup has begun.
  ports::Task<core::Result<core::Index>> begin(container::VolumeJob job, core::Index seen);

 private:
  ports::Task<core::Result<void>> await_view(core::Index applied);
  ports::Task<core::Result<std::uint64_t>> on_check(CheckRepository call);
  ports::Task<core::Result<std::uint64_t>> on_flush(FlushWriters call);
  ports::Task<core::Result<std::uint64_t>> on_freeze(FreezeWriters call);
  ports::Task<core::Result<std::uint64_t>> on_thaw(ThawWriters call);
  ports::Task<core::Result<std::uint64_t>> on_quota(ApplyQuota call);
  ports::Task<void> keep_schedule();
  ports::Task<void> begin_due_backup();
  ports::Task<void> remove_leftover_snapshots();

  const BackupContext context_;
  BackupWork work_{context_};
  WriterFreezer freezer_{context_};
  QuotaKeeper quotas_{context_};
  container::BackupAttempts attempts_;
  std::set<core::Index> cleaned_;  // Ended jobs that have no CephFS snapshot any more.
};

}  // namespace drivers
