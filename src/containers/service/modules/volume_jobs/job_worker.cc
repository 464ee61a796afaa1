#include "containers/service/modules/volume_jobs/job_worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/modules/volume_jobs/storage_check.h"
#include "containers/service/task_group.h"

namespace drivers {

using container::VolumeJob;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

/// Each attempt of a move copies everything again. An import or export cannot replay its stream.
constexpr std::uint32_t kMaxMoveAttempts = 5;
constexpr core::Time kJobRetryPause = std::chrono::seconds(1);
/// In addition to a writer's grace period. It covers the handover from a failed node.
constexpr core::Time kWriterStopTimeout = std::chrono::minutes(2);
constexpr core::Time kChunkTimeout = std::chrono::minutes(5);
constexpr core::Time kDigestTimeout = std::chrono::hours(24);  // It reads the whole volume.

std::string job_task_key(core::Index id) {
  return fmt::format("job {}", core::raw(id));
}

bool may_retry_job(const core::Error& error) {
  return error.code == Errc::unavailable || error.code == Errc::unknown ||
         error.code == Errc::not_found;
}

/// Only a relative bind can be a single file. If its data is lost, the archive decides.
ports::StagedShape shape_to_stage(const container::VolumeTransfer& transfer,
                                  const container::StorageState& present) {
  if (present.is_file) return ports::StagedShape::file;
  const bool is_bind = container::kind_by_name(transfer.volume.name) == container::VolumeKind::bind;
  return is_bind && !present.exists ? ports::StagedShape::either : ports::StagedShape::directory;
}

}  // namespace

struct JobWorker::Work {
  explicit Work(const ports::asio::any_io_executor& executor) : changed(executor) {}

  core::Index id{};
  VolumeJob job;
  JobProgress progress;
  container::Words warnings;
  std::optional<std::string> inbox;  // An import's next chunk.
  bool has_all_input = false;
  bool switches = true;  // False: a successful job leaves the data in place.
  ports::Signal changed;
};

void JobWorker::start(core::Index id) {
  if (is_working_on(id)) return;
  std::erase_if(works_, [](const auto& entry) { return entry.second.expired(); });
  const auto work = std::make_shared<Work>(context_.logic);
  work->id = id;
  works_[id] = work;
  context_.start(job_task_key(id), run(work), [id](const container::State& state) {
    return JobContext::running_job(state, id) == nullptr;
  });
}

bool JobWorker::is_working_on(core::Index id) const {
  return context_.is_running(job_task_key(id));
}

JobWorker::WorkPtr JobWorker::find(core::Index id) const {
  const auto found = works_.find(id);
  return found == works_.end() ? nullptr : found->second.lock();
}

JobProgress JobWorker::progress(core::Index id) const {
  const WorkPtr work = find(id);
  return work ? work->progress : JobProgress();
}

Task<void> JobWorker::run(WorkPtr work) {
  container::EndVolumeJob ending{.job = work->id};
  ending.why = fmt::format("the daemon of node {} was restarted", context_.self());
  for (;;) {
    const container::StatePtr view = context_.service.view();
    const VolumeJob* job = JobContext::running_job(*view, work->id);
    if (job == nullptr) co_return;
    work->job = *job;
    const bool may_repeat = job->kind != VolumeJob::Kind::import_archive &&
                            job->kind != VolumeJob::Kind::export_archive;
    if (job->attempt >= (may_repeat ? kMaxMoveAttempts : 1)) break;
    const container::Command next = container::AttemptVolumeJob{work->id, ++work->job.attempt};
    const auto outcome = co_await context_.service.propose(next);
    if (outcome && outcome->verdict == cmdlog::Verdict::applied) {
      const auto done = co_await attempt(work);
      ending.why = done ? "" : done.error().context.substr(0, kMaxJobErrorBytes);
      if (done || !may_repeat || !may_retry_job(done.error())) break;
      context_.log_warning(
          fmt::format("volume job {} starts again: {}", core::raw(work->id), ending.why));
      work->progress = JobProgress{.problem = ending.why};
    }
    co_await context_.timers.sleep_until(context_.timers.now() + kJobRetryPause);
  }
  ending.switches = ending.why.empty() && work->switches;
  ending.attempt = work->job.attempt;
  ending.warnings = work->warnings;
  co_await end(std::move(ending));
}

/// The staged data must stay untouched until the log has decided on the switch.
Task<void> JobWorker::end(container::EndVolumeJob command) {
  while (JobContext::running_job(*context_.service.view(), command.job) != nullptr) {
    command.at_ms = context_.timers.wall_now();
    const auto outcome = co_await context_.service.propose(command);
    if (outcome && command.why.empty()) {
      command.switches = false;
      command.why = "the destination changed during the copy";
    } else {
      co_await context_.timers.sleep_until(context_.timers.now() + kJobRetryPause);
    }
  }
}

Task<Result<void>> JobWorker::attempt(WorkPtr work) {
  const VolumeJob& job = work->job;
  if (job.kind >= VolumeJob::Kind::backup && context_.repository_work == nullptr) {
    co_return core::fail(Errc::conflict, "the node cannot use the backup repository");
  }
  CO_TRY_VOID(co_await await_writers(work));
  if (job.kind == VolumeJob::Kind::backup) {
    work->warnings = incomplete_backup_warnings(*context_.service.view(), job);
    co_return co_await back_up(work);
  }
  CO_TRY(const auto states, co_await check_job_storage(context_, job, JobStage::running));
  if (job.kind == VolumeJob::Kind::move) {
    for (std::uint32_t i = 0; i < job.transfers.size(); ++i) {
      CO_TRY_VOID(co_await copy(work, i, shape_to_stage(job.transfers[i], states[i])));
    }
  } else if (job.kind == VolumeJob::Kind::export_archive) {
    work->switches = false;
    CO_TRY_VOID(co_await deliver(work));
  } else if (job.kind == VolumeJob::Kind::follow_source) {
    CO_TRY(work->switches, co_await binds_.is_unmodified(job.transfers[0].volume, states[0]));
  } else if (job.kind == VolumeJob::Kind::restore) {
    CO_TRY_VOID(co_await restore(work, states));
  } else {
    CO_TRY_VOID(co_await receive(work, shape_to_stage(job.transfers[0], states[0])));
  }
  // A foreign container may have started meanwhile.
  CO_TRY_VOID(co_await check_job_storage(context_, job, JobStage::running));
  co_return Result<void>();
}

Task<Result<void>> JobWorker::await_writers(WorkPtr work) {
  work->progress = JobProgress{.step = JobProgress::Step::stopping};
  for (;;) {
    const container::StatePtr view = context_.service.view();
    const auto writer = find_job_writer(*view, work->job);
    if (!writer) break;
    const auto leaving = view->leaving.find(*writer);
    const core::Time timeout =
        kWriterStopTimeout +
        core::from_ms(leaving == view->leaving.end() ? 0 : leaving->second.grace_ms);
    work->progress.problem = fmt::format("waiting for {} to stop", text_of(writer->instance));
    const auto has_stopped = [work, writer](const container::State& state) {
      return find_job_writer(state, work->job) != writer;
    };
    const bool is_in_time = co_await context_.until(has_stopped, timeout);
    if (is_in_time) continue;
    co_return core::fail(
        Errc::conflict,
        fmt::format("{} is not known to have stopped after {}; see `clouduler "
                    "stack ps {}`",
                    text_of(writer->instance), core::rounded_duration_text(core::ms_of(timeout)),
                    writer->instance.stack));
  }
  work->progress.problem.clear();
  co_return Result<void>();
}

Task<Result<void>> JobWorker::copy(WorkPtr work, std::uint32_t transfer, ports::StagedShape shape) {
  const container::VolumeTransfer one = work->job.transfers[transfer];
  const std::string staging = work->job.staging(transfer);
  const container::StatePtr view = context_.service.view();
  if (JobContext::running_job(*view, work->id) == nullptr) {
    co_return core::fail(Errc::conflict, "the job has ended");
  }
  const std::string source =
      choose_node(*view, one.volume, view->volumes.rows.at(one.volume).storage, work->job.worker);
  const OpenArchive open{{work->id, work->job.attempt, transfer}};
  work->progress.step = JobProgress::Step::copying;
  CO_TRY_VOID(co_await context_.call(source, open, kJobStallTimeout));
  CO_TRY(const auto writer,
         co_await context_.copies.stage(one.to, staging, ports::ArchiveUse::move, shape));

  ReadArchiveChunk call{open.id};
  std::deque<TaskGroup<std::uint64_t, Result<JobReply>>> reads;
  for (;; reads.pop_front()) {
    for (; reads.size() < kArchiveWindow; ++call.chunk) {
      reads.emplace_back(context_.logic)
          .start(call.chunk, context_.call(source, call, kChunkTimeout));
    }
    auto results = co_await reads.front().results();
    CO_TRY(JobReply reply, std::move(results.front().second));
    if (reply.bytes.empty()) break;
    work->progress.bytes += reply.bytes.size();
    CO_TRY_VOID(co_await writer->write(std::move(reply.bytes)));
  }

  work->progress.step = JobProgress::Step::verifying;
  CO_TRY_VOID(co_await writer->finish());
  CO_TRY(const container::TreeDigest copied, co_await context_.copies.digest(one.to, staging));
  const DigestArchive digest{open.id, call.chunk};
  CO_TRY(const JobReply original, co_await context_.call(source, digest, kDigestTimeout));
  if (copied == original.digest) co_return Result<void>();
  co_return core::fail(
      Errc::corrupt,
      fmt::format("the copy of volume {} ({} entries, {} bytes) differs from the original ({} "
                  "entries, {} bytes); check that no other program writes to the volume, and that "
                  "the destination keeps owners, modes and extended attributes",
                  one.volume.name, copied.entries, copied.bytes, original.digest.entries,
                  original.digest.bytes));
}

Task<Result<void>> JobWorker::receive(WorkPtr work, ports::StagedShape shape) {
  CO_TRY(const auto writer,
         co_await context_.copies.stage(work->job.transfers[0].to, work->job.staging(0),
                                        ports::ArchiveUse::user, shape));
  work->progress.step = JobProgress::Step::copying;
  const auto has_input = [work] { return work->inbox || work->has_all_input; };
  for (;;) {
    work->changed.notify_all();
    const bool is_in_time = co_await context_.wait(work->changed, has_input, kJobStallTimeout);
    if (!is_in_time) co_return core::fail(Errc::conflict, "the client has sent nothing for 1m");
    if (!work->inbox) break;
    std::string chunk = std::move(*work->inbox);
    work->inbox.reset();
    work->changed.notify_all();
    CO_TRY_VOID(co_await writer->write(std::move(chunk)));
  }
  work->progress.step = JobProgress::Step::verifying;
  CO_TRY(work->warnings, co_await writer->finish());
  co_return Result<void>();
}

Task<Result<JobReply>> JobWorker::write(WriteImportChunk call) {
  const WorkPtr work = find(call.id.job);
  if (!work) co_return core::fail(Errc::not_found, "the import is not open");
  const auto has_room = [work] {
    return work->progress.step >= JobProgress::Step::copying && !work->inbox;
  };
  JobReply reply;
  reply.is_ready = co_await context_.wait(work->changed, has_room, kJobCallWait);
  const std::uint64_t received = work->progress.bytes;
  const bool is_repeated = call.offset < received && received - call.offset == call.bytes.size();
  if (!reply.is_ready || is_repeated) co_return reply;
  if (call.offset != received || (work->has_all_input && !call.bytes.empty())) {
    co_return core::fail(Errc::invalid,
                         fmt::format("the chunk at offset {} is out of order: the import has "
                                     "received {} bytes",
                                     call.offset, received));
  }
  work->progress.bytes += call.bytes.size();
  work->has_all_input = call.bytes.empty();
  if (!work->has_all_input) work->inbox = std::move(call.bytes);
  work->changed.notify_all();
  co_return reply;
}

Task<Result<void>> JobWorker::back_up(WorkPtr work) {
  work->switches = false;
  CO_TRY(work->warnings,
         co_await context_.repository_work->back_up(work->id, work->job, work->progress));
  co_return Result<void>();
}

Task<Result<void>> JobWorker::restore(WorkPtr work, std::vector<container::StorageState> states) {
  for (std::size_t i = 0; i < work->job.transfers.size(); ++i) {
    const container::VolumeTransfer one = work->job.transfers[i];
    const std::string staging = work->job.staging(i);
    work->progress.step = JobProgress::Step::copying;
    work->progress.problem = "restoring volume " + one.volume.name;
    CO_TRY_VOID(
        co_await context_.repository_work->stage(one, staging, shape_to_stage(one, states[i])));
  }
  co_return Result<void>();
}

Task<Result<void>> JobWorker::deliver(WorkPtr work) {
  const OpenArchive open{{work->id, work->job.attempt, 0}};
  CO_TRY_VOID(co_await context_.call(work->job.worker, open, kJobStallTimeout));
  work->progress.step = JobProgress::Step::copying;
  CO_TRY_VOID(co_await sources_.await_delivery(open.id, work->progress));
  if (!work->job.is_live) co_return Result<void>();
  // A live export does not lock its row.
  const container::StatePtr view = context_.service.view();
  const auto row = view->volumes.rows.find(work->job.transfers[0].volume);
  if (row != view->volumes.rows.end() && row->second.changed < work->id) co_return Result<void>();
  co_return core::fail(Errc::conflict, "the volume was moved, replaced or removed meanwhile");
}

}  // namespace drivers
