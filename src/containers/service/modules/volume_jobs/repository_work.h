#pragma once

#include <string>

#include "containers/model/volumes/volume_job.h"
#include "containers/ports/volume_copies.h"
#include "containers/service/modules/volume_jobs/job_messages.h"

namespace drivers {

/// The steps of jobs that use the backup repository. service/modules/volume_backups has them.
class RepositoryWork {
 public:
  RepositoryWork() = default;
  RepositoryWork(const RepositoryWork&) = delete;
  RepositoryWork& operator=(const RepositoryWork&) = delete;
  virtual ~RepositoryWork() = default;

  /// Carries out one attempt of a backup job, whose writers have stopped if it is not live. Returns
  /// warnings.
  virtual ports::Task<core::Result<container::Words>> back_up(core::Index id,
                                                              container::VolumeJob job,
                                                              JobProgress& progress) = 0;

  /// Stages the transfer's snapshot.
  virtual ports::Task<core::Result<void>> stage(container::VolumeTransfer transfer,
                                                std::string staging, ports::StagedShape shape) = 0;
};

}  // namespace drivers
