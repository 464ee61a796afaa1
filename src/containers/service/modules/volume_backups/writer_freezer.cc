#include "containers/service/modules/volume_backups/writer_freezer.h"

#include <algorithm>
#include <utility>

#include "containers/model/reconcile/labels.h"

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kHealthCheckMargin = std::chrono::seconds(5);

/// The time after a thaw in which a health check that began afterwards has ended.
core::Time health_recovery_time(const container::State& state, const std::string& start) {
  const auto run = container::run_of_start(start);
  const container::ServiceSpec* spec = run ? find_spec(state, run->instance) : nullptr;
  const container::HealthCheck usual;  // Also Docker's defaults, for a check in the image.
  const container::HealthCheck check = spec == nullptr ? usual : spec->health.value_or(usual);
  return core::from_ms(check.interval_ms == 0 ? usual.interval_ms : check.interval_ms) +
         core::from_ms(check.timeout_ms == 0 ? usual.timeout_ms : check.timeout_ms) +
         kHealthCheckMargin;
}

std::unexpected<core::Error> freeze_has_lapsed() {
  return core::fail(Errc::conflict, "the writers were thawed before the snapshot was complete",
                    "if this repeats, raise the setting volume_backups.freeze_timeout");
}

}  // namespace

Task<Result<WriterFreezer::Starts>> WriterFreezer::running_starts(
    std::vector<container::Run> runs) {
  const std::string label = container::kClusterLabel;
  const std::string cluster = core::text_of(context_.view()->cluster.identity);
  CO_TRY(const auto containers, co_await context_.jobs.engine.list(label, cluster));
  Starts starts;
  for (const ports::ContainerSeen& seen : containers) {
    using State = ports::ContainerSeen::State;
    const container::RunLabels labels = container::from_labels(seen.labels);
    const bool may_run = seen.state == State::running || seen.state == State::paused;
    if (may_run && std::ranges::count(runs, labels.run) > 0) starts.insert(labels.start);
  }
  co_return starts;
}

Task<Result<void>> WriterFreezer::flush(core::Index id) {
  const container::StatePtr view = context_.view();
  const container::VolumeJob* job = JobContext::running_job(*view, id);
  if (job == nullptr) co_return core::fail(Errc::conflict, "the job has ended");
  for (const container::VolumeTransfer& one : job->transfers) {
    CO_TRY_VOID(co_await context_.cephfs.flush(one.to));
  }
  co_return Result<void>();
}

Task<Result<void>> WriterFreezer::freeze(FreezeWriters call) {
  const container::StatePtr view = context_.view();
  const container::VolumeJob* job = JobContext::running_job(*view, call.job);
  const bool is_repeated = frozen_ && frozen_->job == call.job && frozen_->attempt == call.attempt;
  if (job == nullptr || job->attempt != call.attempt || is_repeated) {
    co_return core::fail(Errc::unavailable, "the request to freeze the writers is outdated");
  }
  if (context_.guard == nullptr) co_return core::fail(Errc::conflict, "the node has no guard");
  const core::Time timeout = core::from_ms(view->volume_backups.settings.freeze_timeout_ms);
  const Frozen begun{call.job, call.attempt, context_.jobs.timers.now() + timeout};
  frozen_ = std::make_shared<Frozen>(begun);
  std::string activity = "freezing and flushing the writers";
  auto work = freeze_and_flush(std::move(call), frozen_);
  co_return co_await context_.within(timeout, std::move(activity), std::move(work));
}

Task<Result<void>> WriterFreezer::freeze_and_flush(FreezeWriters call,
                                                   std::shared_ptr<Frozen> frozen) {
  CO_TRY(const Starts starts, co_await running_starts(call.runs));
  frozen->starts = starts;
  for (const std::string& start : starts) {
    const core::Time recovery = health_recovery_time(*context_.view(), start);
    CO_TRY_VOID(co_await context_.guard->freeze(start, frozen->until, recovery));
  }
  CO_TRY_VOID(co_await flush(call.job));
  frozen->is_flushed = true;
  co_return Result<void>();
}

Task<Result<void>> WriterFreezer::check_still_frozen(ThawWriters call, Starts starts) {
  CO_TRY_VOID(co_await context_.cephfs.observe_snapshot(call.snapshot));
  CO_TRY(const Starts now, co_await running_starts(call.runs));
  if (now == starts) co_return Result<void>();
  co_return core::fail(Errc::unavailable, "a writer started or stopped during the snapshot");
}

Task<Result<void>> WriterFreezer::thaw(ThawWriters call) {
  const std::shared_ptr<Frozen> frozen = frozen_;
  if (!frozen || frozen->job != call.job || frozen->attempt != call.attempt) {
    co_return core::fail(Errc::unavailable, "the daemon was restarted during the snapshot");
  }
  const Starts starts = frozen->starts;
  const core::Time left = frozen->until - context_.jobs.timers.now();
  Result<void> held = freeze_has_lapsed();
  if (frozen->is_flushed && !call.snapshot.name.empty() && left > core::Time(0)) {
    std::string activity = "confirming the snapshot";
    auto work = check_still_frozen(std::move(call), starts);
    held = co_await context_.within(left, std::move(activity), std::move(work));
  }
  for (const std::string& start : starts) {
    const auto thawed = co_await context_.guard->thaw(start);
    if (held && !thawed) held = freeze_has_lapsed();
  }
  co_return held;
}

}  // namespace drivers
