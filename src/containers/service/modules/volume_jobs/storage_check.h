#pragma once

#include <vector>

#include "containers/service/modules/volume_jobs/job_context.h"

namespace drivers {

enum class JobStage : std::uint8_t {
  planned,  // The cluster's own writers are still running, and each node is asked only once.
  running,
};

/// Asks the nodes about the job's storage. Fails if a container that the job does not stop writes
/// to a volume, if a source does not exist, or if a destination holds other data. Returns the state
/// of each transfer's present storage.
ports::Task<core::Result<std::vector<container::StorageState>>> check_job_storage(
    JobContext& context, container::VolumeJob job, JobStage stage);

}  // namespace drivers
