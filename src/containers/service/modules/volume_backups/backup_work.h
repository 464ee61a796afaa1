#pragma once

#include "containers/service/modules/volume_backups/backup_context.h"
#include "containers/service/modules/volume_jobs/repository_work.h"

namespace drivers {

/// The steps of backup and restore jobs on their worker.
class BackupWork final : public RepositoryWork {
 public:
  explicit BackupWork(const BackupContext& context) : context_(context) {}

  ports::Task<core::Result<container::Words>> back_up(core::Index id, container::VolumeJob job,
                                                      JobProgress& progress) override;
  ports::Task<core::Result<void>> stage(container::VolumeTransfer transfer, std::string staging,
                                        ports::StagedShape shape) override;

 private:
  using Snapshots = std::vector<container::SavedSnapshot>;

  ports::Task<core::Result<void>> save_and_record(core::Index id, container::VolumeJob job,
                                                  JobProgress& progress);
  ports::Task<core::Result<Snapshots>> save(core::Index id, container::VolumeJob job,
                                            ports::RepositoryAccess access, JobProgress& progress);
  ports::Task<core::Result<void>> run_command(container::VolumeJob job);
  ports::Task<core::Result<void>> apply_retention(container::VolumeJob job);
  ports::Task<void> until_fenced();

  const BackupContext& context_;
};

}  // namespace drivers
