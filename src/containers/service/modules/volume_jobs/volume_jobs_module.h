#pragma once

#include "containers/service/modules/volume_jobs/job_worker.h"
#include "containers/service/modules/volume_jobs/volume_settler.h"

namespace drivers {

/// Moves, imports and exports volumes; see docs/internals/volume-jobs.md.
class VolumeJobsModule final : public Module {
 public:
  VolumeJobsModule(ModuleContext context, ports::VolumeData& data, ports::VolumeCopies& copies);

  ports::Task<void> run() override;

  JobContext& context() { return context_; }

 private:
  ports::Task<core::Result<JobReply>> inspect(InspectJobStorage request);
  JobReply progress(ReadJobProgress request);
  void start_tasks(const container::State& view);
  ports::Task<void> fail_when_stalled(core::Index id);

  JobContext context_;
  ports::VolumeData& data_;
  ArchiveSources sources_{context_};
  BindFollower binds_{context_, data_};
  JobWorker worker_{context_, sources_, binds_};
  VolumeSettler settler_{context_, data_};
};

}  // namespace drivers
