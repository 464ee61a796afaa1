#pragma once

#include <map>
#include <memory>
#include <string>

#include "containers/service/modules/volume_jobs/archive_sources.h"
#include "containers/service/modules/volume_jobs/bind_follower.h"

namespace drivers {

/// Carries out the jobs whose worker is this node, up to the command that ends them.
class JobWorker {
 public:
  JobWorker(JobContext& context, ArchiveSources& sources, BindFollower& binds)
      : context_(context), sources_(sources), binds_(binds) {}

  /// Begins the work on a running job, unless it has begun.
  void start(core::Index id);
  bool is_working_on(core::Index id) const;

  JobProgress progress(core::Index id) const;

  /// The latest chunk may be repeated.
  ports::Task<core::Result<JobReply>> write(WriteImportChunk call);

 private:
  struct Work;
  using WorkPtr = std::shared_ptr<Work>;

  WorkPtr find(core::Index id) const;
  ports::Task<void> run(WorkPtr work);
  ports::Task<void> end(container::EndVolumeJob command);
  ports::Task<core::Result<void>> attempt(WorkPtr work);
  ports::Task<core::Result<void>> await_writers(WorkPtr work);
  ports::Task<core::Result<void>> copy(WorkPtr work, std::uint32_t transfer,
                                       ports::StagedShape shape);
  ports::Task<core::Result<void>> receive(WorkPtr work, ports::StagedShape shape);
  ports::Task<core::Result<void>> deliver(WorkPtr work);
  ports::Task<core::Result<void>> back_up(WorkPtr work);
  ports::Task<core::Result<void>> restore(WorkPtr work,
                                          std::vector<container::StorageState> states);

  JobContext& context_;
  ArchiveSources& sources_;
  BindFollower& binds_;
  std::map<core::Index, std::weak_ptr<Work>> works_;  // The task of run() owns each one.
};

}  // namespace drivers
