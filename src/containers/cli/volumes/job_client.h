#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/volumes.h"

namespace app {

using JobResponse = Reply<api::VolumeJob>;
using JobTask = ports::Task<core::Result<JobResponse>>;

/// Prints how much a long copy has transferred, on stderr and at most every two seconds.
class CopyProgress {
 public:
  void report(std::uint64_t bytes);

 private:
  std::chrono::steady_clock::time_point printed_at_ = std::chrono::steady_clock::now();
  std::uint64_t printed_bytes_ = 0;
};

/// `--node`, which has no variable: CLOUDULER_NODE must not select the data to replace.
FlagSpec copy_node_flag(std::string help);

/// The body of a request for a job on the command's first argument, and its `--node`.
api::NewVolumeJob job_request(const AdminCall& call, const char* kind);

/// `/v1/volume-jobs/ID`.
std::string job_target(const api::VolumeJob& job);

/// Awaits the request that begins a job, and prints which instances the job stops.
JobTask begin_job(JobTask request);
JobTask begin_job(AdminCall& call, const api::NewVolumeJob& request);

enum class JobGoal : std::uint8_t { copying, done };

/// Polls the job and prints its progress. Returns the job once it has reached the goal, and fails
/// with the job's error. An unresponsive API is retried for a minute.
JobTask follow_job(AdminCall& call, JobResponse job, JobGoal goal);

/// Waits until the instances of a finished job are up again.
ports::Task<core::Result<void>> await_job_instances(AdminCall& call, api::VolumeJob job);

/// One line for each volume of a finished move or import, and one for each warning.
std::string job_result_text(const api::VolumeJob& job);

}  // namespace app
