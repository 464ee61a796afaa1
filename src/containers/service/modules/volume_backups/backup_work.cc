#include "containers/service/modules/volume_backups/backup_work.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/service/modules/volume_backups/consistent_snapshot.h"
#include "containers/service/modules/volume_jobs/storage_check.h"

namespace drivers {

using container::BackupMethod;
using container::VolumeJob;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kBackupCommandTimeout = std::chrono::hours(1);
constexpr std::size_t kKeptCommandOutputBytes = 500;
constexpr core::Time kFenceCheckInterval = std::chrono::milliseconds(500);

Task<Result<void>> await_backup_command(ports::ExecProcess& process, std::string name) {
  std::string errors;
  for (;;) {
    CO_TRY(const ports::ExecOutput output, co_await process.read());
    if (output.bytes.empty()) break;
    if (output.is_stderr) errors += output.bytes;
    errors.erase(0, errors.size() - std::min(errors.size(), kKeptCommandOutputBytes));
  }
  CO_TRY(const std::int64_t status, co_await process.exit_code());
  if (status == 0) co_return Result<void>();
  errors.erase(errors.find_last_not_of("\r\n ") + 1);
  errors.erase(0, errors.rfind('\n') + 1);
  co_return core::fail(Errc::conflict,
                       fmt::format("the backup command in {} exited with status {}{}{}", name,
                                   status, errors.empty() ? "" : ": ", errors));
}

}  // namespace

Task<Result<container::Words>> BackupWork::back_up(core::Index id, VolumeJob job,
                                                   JobProgress& progress) {
  if (!job.is_saved) {
    // The cluster ends the job of a node that it cannot reach, and starts the stopped writers.
    auto ended = co_await ports::first_of(save_and_record(id, job, progress), until_fenced());
    if (ended.index() == 1) co_return core::fail(Errc::unavailable, "the node lost its quorum");
    CO_TRY_VOID(std::get<0>(std::move(ended)));
  }
  progress = JobProgress{.problem = "the backup is saved; removing expired snapshots"};
  const Result<void> expired = co_await apply_retention(job);
  if (expired) co_return container::Words();
  const std::string problem = expired.error().context.substr(0, kMaxJobErrorBytes);
  const container::Command report =
      container::ReportRetention{problem, false, context_.jobs.timers.wall_now()};
  (void)co_await context_.jobs.service.propose(report);
  co_return container::Words(1, "old backups could not be removed: " + problem);
}

Task<void> BackupWork::until_fenced() {
  JobContext& jobs = context_.jobs;
  for (;;) {
    co_await jobs.timers.sleep_until(jobs.timers.now() + kFenceCheckInterval);
    if (jobs.service.status().is_fenced) co_return;
  }
}

Task<Result<void>> BackupWork::save_and_record(core::Index id, VolumeJob job,
                                               JobProgress& progress) {
  CO_TRY(const ports::RepositoryAccess access, context_.access());
  CO_TRY_VOID(co_await check_job_storage(context_.jobs, job, JobStage::running));
  auto saved = co_await save(id, job, access, progress);
  if (job.backup.method == BackupMethod::snapshot) {
    // If this fails, VolumeBackupsModule repeats it after the job.
    std::string activity = "removing the snapshot";
    auto removal = context_.cephfs.remove_snapshots(drive_snapshot_of(*context_.view(), id, job));
    (void)co_await context_.within(kBackupCallTimeout, std::move(activity), std::move(removal));
  }
  CO_TRY(Snapshots snapshots, std::move(saved));
  // A foreign container may have started meanwhile.
  CO_TRY_VOID(co_await check_job_storage(context_.jobs, job, JobStage::running));
  const container::Command complete = container::CompleteVolumeBackup{
      id, job.attempt, access.id, std::move(snapshots), context_.jobs.timers.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.jobs.service.propose(complete));
  if (outcome.holds()) co_return Result<void>();
  co_return core::fail(Errc::conflict, "a volume or the repository was replaced meanwhile");
}

Task<Result<BackupWork::Snapshots>> BackupWork::save(core::Index id, VolumeJob job,
                                                     ports::RepositoryAccess access,
                                                     JobProgress& progress) {
  ports::SnapshotSource source{.is_changing = job.backup.method == BackupMethod::command};
  if (job.backup.method == BackupMethod::snapshot) {
    progress = JobProgress{.problem = "freezing the writers for a snapshot"};
    CO_TRY_VOID(co_await take_consistent_snapshot(context_, id, job));
    source.snapshot = drive_snapshot_of(*context_.view(), id, job);
  } else if (job.backup.method == BackupMethod::command) {
    progress = JobProgress{.problem = "running the backup command"};
    CO_TRY_VOID(co_await run_command(job));
  }
  progress = JobProgress{.step = JobProgress::Step::copying};
  const container::StatePtr view = context_.view();
  container::VolumeSnapshot description{
      .cluster = core::text_of(view->cluster.identity),
      .at_ms = context_.jobs.plausible_now().date_ms(),
      .set_size = static_cast<std::uint32_t>(job.transfers.size())};
  Snapshots snapshots;
  for (const container::VolumeTransfer& one : job.transfers) {
    const container::StatePtr now = context_.view();
    const auto row = now->volumes.rows.find(one.volume);
    if (row == now->volumes.rows.end() || row->second.changed > id) {
      co_return core::fail(Errc::conflict,
                           fmt::format("volume {} was replaced meanwhile", one.volume.name));
    }
    source.storage = one.to;
    description.volume = one.volume.name;
    description.node = one.volume.node;
    description.stack = row->second.stack;
    progress.problem = "saving volume " + one.volume.name;
    CO_TRY(container::SavedSnapshot snapshot,
           co_await context_.repository.save(access, source, description));
    progress.bytes += snapshot.bytes;
    snapshots.push_back(std::move(snapshot));
  }
  co_return snapshots;
}

Task<Result<void>> BackupWork::run_command(VolumeJob job) {
  const auto run = find_command_run(*context_.view(), job);
  const std::vector<container::Found>& containers = context_.jobs.containers();
  const auto found = std::ranges::find_if(
      containers, [&run](const container::Found& one) { return one.run == run && one.may_run(); });
  if (found == containers.end()) {
    co_return core::fail(Errc::conflict,
                         fmt::format("{} is not running, so the backup command cannot run",
                                     run ? text_of(run->instance) : "the volume's writer"));
  }
  const ports::ExecOptions options{.command = job.backup.command};
  CO_TRY(const std::unique_ptr<ports::ExecProcess> process,
         co_await context_.exec.start(found->id, options));
  std::string activity = "the backup command";
  auto work = await_backup_command(*process, text_of(run->instance));
  const Result<void> done =
      co_await context_.within(kBackupCommandTimeout, std::move(activity), std::move(work));
  if (!done) process->hang_up();
  co_return done;
}

Task<Result<void>> BackupWork::apply_retention(VolumeJob job) {
  const container::StatePtr view = context_.view();
  const std::vector<container::VolumeSnapshot> filters = retention_filters(*view, job);
  if (filters.empty()) co_return Result<void>();
  CO_TRY(const ports::RepositoryAccess access, context_.access());
  const core::PlausibleTime now = context_.jobs.plausible_now();
  if (now.is_paused()) {
    co_return core::fail(Errc::conflict, "the clocks of the nodes do not agree");
  }
  // The list fails if it is too long, and the retention is what shortens it.
  const auto listed = co_await context_.repository.list(access);
  const auto snapshots = listed.value_or(std::vector<container::VolumeSnapshot>());
  for (const container::VolumeSnapshot& filter : filters) {
    const container::Retention keep = retention_for(*view, filter, snapshots, now);
    CO_TRY_VOID(co_await context_.repository.expire(access, filter, keep));
  }
  const core::WallMs now_ms = now.date_ms();
  const bool prunes = is_prune_due(*view, now_ms);
  if (prunes) CO_TRY_VOID(co_await context_.repository.prune(access));
  if (prunes || !view->volume_backups.retention_problem.empty()) {
    const container::Command report = container::ReportRetention{"", prunes, now_ms};
    (void)co_await context_.jobs.service.propose(report);
  }
  co_return Result<void>();
}

Task<Result<void>> BackupWork::stage(container::VolumeTransfer transfer, std::string staging,
                                     ports::StagedShape shape) {
  CO_TRY(const ports::RepositoryAccess access, context_.access());
  co_return co_await context_.repository.stage(access, transfer.snapshot, transfer.to, staging,
                                               shape);
}

}  // namespace drivers
