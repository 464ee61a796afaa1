#include "containers/service/modules/volume_backups/consistent_snapshot.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using core::Result;
using ports::Task;

using WriterCalls = TaskGroup<core::NodeId, Result<std::uint64_t>>;

Task<Result<void>> first_writer_error(WriterCalls calls) {
  const auto results = co_await calls.results();
  for (const auto& result : results) {
    if (!result.second) co_return std::unexpected(result.second.error());
  }
  co_return Result<void>();
}

/// Sends the call to all nodes at once, waits for all of them, and returns the first error.
template <class Request>
Task<Result<void>> call_writer_nodes(const BackupContext& context,
                                     const container::SnapshotWriters& writers, Request call,
                                     core::Time timeout) {
  WriterCalls calls(context.jobs.logic);
  for (const auto& [node, runs] : writers) {
    call.runs = runs;
    calls.start(node, context.send(node, call, timeout));
  }
  return first_writer_error(std::move(calls));
}

}  // namespace

Task<Result<void>> take_consistent_snapshot(const BackupContext& context, core::Index id,
                                            container::VolumeJob job) {
  const container::StatePtr view = context.view();
  const container::SnapshotWriters writers = snapshot_writers(*view, job);
  const container::DriveSnapshot snapshot = drive_snapshot_of(*view, id, job);
  const core::Time timeout = core::from_ms(view->volume_backups.settings.freeze_timeout_ms);
  const FlushWriters flush{.job = id, .attempt = job.attempt};
  // This also keeps the writers from being frozen while one of the nodes cannot take part.
  CO_TRY_VOID(co_await call_writer_nodes(context, writers, flush, kEarlyFlushTimeout));

  const core::Time began = context.jobs.timers.now();
  const FreezeWriters freeze{.job = id, .attempt = job.attempt};
  Result<void> taken = co_await call_writer_nodes(context, writers, freeze, timeout);
  if (taken) {
    std::string activity = "creating the CephFS snapshot";
    auto creation = context.cephfs.create_snapshot(snapshot);
    taken = co_await context.within(timeout, std::move(activity), std::move(creation));
  }
  ThawWriters thaw{.job = id, .attempt = job.attempt};
  if (taken) thaw.snapshot = snapshot;
  const Result<void> held = co_await call_writer_nodes(context, writers, thaw, timeout);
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
