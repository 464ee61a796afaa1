#include "containers/service/modules/volume_jobs/volume_jobs_module.h"

#include <fmt/format.h>

#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/volume_jobs/job_status.h"

namespace drivers {

using core::Result;
using ports::Task;

namespace {

constexpr core::Time kJobTaskPoll = std::chrono::milliseconds(200);

}  // namespace

VolumeJobsModule::VolumeJobsModule(ModuleContext context, ports::VolumeData& data,
                                   ports::VolumeCopies& copies)
    : context_(std::move(context), copies), data_(data) {
  context_.requests.handle(this, &VolumeJobsModule::inspect);
  context_.requests.handle(this, &VolumeJobsModule::progress);
  context_.requests.handle(&worker_, &JobWorker::write);
}

Task<void> VolumeJobsModule::run() {
  for (;;) {
    const core::Index applied = context_.service.view()->applied;
    start_tasks(*context_.service.view());
    if (context_.has_tasks()) {  // The end of one task can permit the next.
      co_await ports::first_of(context_.service.changed(applied),
                               context_.timers.sleep_until(context_.timers.now() + kJobTaskPoll));
    } else {
      co_await context_.service.changed(applied);
    }
  }
}

void VolumeJobsModule::start_tasks(const container::State& view) {
  settler_.settle_rows(view);
  binds_.start_tasks(view);
  if (view.volume_jobs.empty()) return;
  const std::string self = context_.self();
  for (const auto& entry : view.volume_jobs) {
    const core::Index id = entry.first;
    const container::VolumeJob& job = entry.second;
    if (!job.is_running()) {
      if (job.worker == self && !worker_.is_working_on(id)) settler_.clean_up(view, id);
      continue;
    }
    if (job.worker == self) worker_.start(id);
    const auto has_recovered = [id](const container::State& state) {
      const container::VolumeJob* running = JobContext::running_job(state, id);
      return running == nullptr || find_job_problem(state, *running).empty();
    };
    if (has_recovered(view)) continue;
    context_.start(fmt::format("stall {}", core::raw(id)), fail_when_stalled(id), has_recovered);
  }
}

/// Every node counts the time, so that a change of the leader does not restart the count.
Task<void> VolumeJobsModule::fail_when_stalled(core::Index id) {
  co_await context_.timers.sleep_until(context_.timers.now() + kJobStallTimeout);
  for (;;) {
    const container::StatePtr view = context_.service.view();
    const container::VolumeJob* job = JobContext::running_job(*view, id);
    const std::string problem = job == nullptr ? "" : find_job_problem(*view, *job);
    if (problem.empty()) co_return;
    if (context_.service.status().is_leader) {
      const container::Command end =
          container::EndVolumeJob{.job = id, .why = problem, .at_ms = context_.timers.wall_now()};
      (void)co_await context_.service.propose(end);
    }
    co_await context_.timers.sleep_until(context_.timers.now() + kJobCallWait);
  }
}

Task<Result<JobReply>> VolumeJobsModule::inspect(InspectJobStorage request) {
  const std::vector<container::Storage> storages(1, request.storage);
  CO_TRY(auto states, co_await data_.inspect(storages));
  JobReply reply;
  reply.state = std::move(states.at(0));
  co_return reply;
}

JobReply VolumeJobsModule::progress(ReadJobProgress request) {
  JobReply reply{.progress = worker_.progress(request.id.job)};
  const container::StatePtr view = context_.service.view();
  const auto job = view->volume_jobs.find(request.id.job);
  if (job == view->volume_jobs.end()) return reply;
  for (const container::VolumeKey& key : unsettled_rows(*view, job->second)) {
    if (reply.progress.problem.empty()) reply.progress.problem = settler_.problem(key);
  }
  return reply;
}

}  // namespace drivers
