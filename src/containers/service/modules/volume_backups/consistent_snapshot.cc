#include "containers/service/modules/volume_backups/consistent_snapshot.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using core::Result;
using ports::Task;

/// Sends the call to all nodes at once, waits for all of them, and returns the first error.
Task<Result<void>> call_writer_nodes(const BackupContext& context,
                                     container::SnapshotWriters writers, BackupCall call,
                                     core::Time timeout) {
  TaskGroup<core::NodeId, Result<std::uint64_t>> calls(context.jobs.logic);
  for (const auto& [node, runs] : writers) {
    call.runs = runs;
    calls.start(node, context.send(node, call, timeout));
  }
  const auto results = co_await calls.results();
  for (const auto& result : results) {
    if (!result.second) co_return tl::unexpected(result.second.error());
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> take_consistent_snapshot(const BackupContext& context, core::Index id,
                                            container::VolumeJob job) {
  const container::StatePtr view = context.view();
  const container::SnapshotWriters writers = snapshot_writers(*view, job);
  const container::DriveSnapshot snapshot = drive_snapshot_of(*view, id, job);
  const core::Time timeout = core::from_ms(view->volume_backups.settings.freeze_timeout_ms);
  BackupCall call{.kind = BackupCall::Kind::flush, .job = id, .attempt = job.attempt};
  // This also keeps the writers from being frozen while one of the nodes cannot take part.
  CO_TRY_VOID(co_await call_writer_nodes(context, writers, call, kEarlyFlushTimeout));

  const core::Time began = context.jobs.timers.now();
  call.kind = BackupCall::Kind::freeze;
  Result<void> taken = co_await call_writer_nodes(context, writers, call, timeout);
  if (taken) {
    std::string activity = "creating the CephFS snapshot";
    auto creation = context.cephfs.create_snapshot(snapshot);
    taken = co_await context.within(timeout, std::move(activity), std::move(creation));
  }
  call.kind = BackupCall::Kind::thaw;
  if (taken) call.snapshot = snapshot;
  const Result<void> held = co_await call_writer_nodes(context, writers, call, timeout);
  CO_TRY_VOID(taken);
  CO_TRY_VOID(held);
  if (!writers.empty()) {
    context.jobs.log_line(
        fmt::format("volume job {} froze the writers for {}", core::raw(id),
                    core::rounded_duration_text(core::ms_of(context.jobs.timers.now() - began))));
  }

  // The command is rejected, but afterwards the view has every writer that was placed meanwhile.
  const container::Command barrier = container::AttemptVolumeJob{id, job.attempt};
  CO_TRY_VOID(co_await context.jobs.service.propose(barrier));
  if (snapshot_writers(*context.view(), job) == writers) co_return Result<void>();
  co_return core::fail(core::Errc::unavailable, "a writer started or stopped during the snapshot");
}

}  // namespace drivers
