#pragma once

#include <set>
#include <string>

#include "containers/ports/volume_data.h"
#include "containers/service/modules/volume_jobs/job_context.h"

namespace drivers {

/// This node's part in making relative binds follow their sources; see binds/follow_source.h.
class BindFollower {
 public:
  BindFollower(JobContext& context, ports::VolumeData& data) : context_(context), data_(data) {}

  /// Begins the jobs that are due, and deletes surplus old copies.
  void start_tasks(const container::State& view);

  /// The work of a job whose writers have stopped: returns whether the copy is exactly an upload of
  /// its source. `found` is its present state.
  ports::Task<core::Result<bool>> is_unmodified(container::VolumeKey key,
                                                container::StorageState found);

 private:
  ports::Task<void> begin(container::BeginVolumeJob command);
  ports::Task<void> prune(container::VolumeKey key);
  ports::Task<core::Result<void>> erase_if_unmodified(container::VolumeKey key);

  JobContext& context_;
  ports::VolumeData& data_;
  std::set<container::VolumeKey> spared_;  // Old copies that could not be deleted.
};

}  // namespace drivers
