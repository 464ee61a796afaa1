#include "containers/service/modules/volume_backups/volume_backups_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/modules/volume_backups/consistent_snapshot.h"
#include "containers/service/modules/volume_jobs/storage_check.h"

namespace drivers {

using container::VolumeJob;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kBackupScheduleInterval = std::chrono::seconds(5);

Sample volume_gauge(const char* name, const char* help, const container::VolumeKey& key,
                    double value) {
  Sample sample = sample_of(name, help, Sample::Kind::gauge, value);
  sample.labels = {{"volume", key.name}, {"node", key.node}};
  return sample;
}

}  // namespace

VolumeBackupsModule::VolumeBackupsModule(const BackupContext& context) : context_(context) {
  context_.jobs.repository_work = &work_;
  context_.jobs.requests.handle(this, &VolumeBackupsModule::on_check);
  context_.jobs.requests.handle(this, &VolumeBackupsModule::on_flush);
  context_.jobs.requests.handle(this, &VolumeBackupsModule::on_freeze);
  context_.jobs.requests.handle(this, &VolumeBackupsModule::on_thaw);
  context_.jobs.requests.handle(this, &VolumeBackupsModule::on_quota);
}

Task<void> VolumeBackupsModule::run() {
  return ports::both_of(keep_schedule(), quotas_.run());
}

Task<void> VolumeBackupsModule::keep_schedule() {
  JobContext& jobs = context_.jobs;
  const JobContext::Condition has_backups = [](const container::State& state) {
    return state.volume_backups.version != core::Index{};
  };
  co_await jobs.until(has_backups);
  for (container::Words logged;;) {
    co_await jobs.timers.sleep_until(jobs.timers.now() + kBackupScheduleInterval);
    const bool is_leader = jobs.service.status().is_leader;
    if (is_leader) co_await begin_due_backup();
    co_await remove_leftover_snapshots();
    container::Words warnings =
        warnings_of(volume_backup_problems(*context_.view(), jobs.plausible_now().date_ms()));
    for (const std::string& warning : warnings) {
      if (std::ranges::count(logged, warning) == 0) jobs.log_warning(warning);
    }
    logged = std::move(warnings);
  }
}

Task<void> VolumeBackupsModule::begin_due_backup() {
  const container::StatePtr view = context_.view();
  const core::WallMs now_ms = context_.jobs.plausible_now().date_ms();
  const auto group = next_due_backup(*view, now_ms, attempts_);
  if (!group) co_return;
  std::erase_if(attempts_,
                [&view](const auto& one) { return !view->volumes.rows.contains(one.first); });
  auto job = plan_backup_job(*view, *group);
  Result<core::Index> begun = job.transform([](const VolumeJob&) { return core::Index{}; });
  if (job) begun = co_await begin(std::move(*job), view->applied);
  if (!begun && (begun.error().code == Errc::unavailable || begun.error().code == Errc::unknown)) {
    co_return;
  }
  for (const container::VolumeKey& key : group->volumes) attempts_[key] = now_ms;
  if (begun) co_return;
  const container::Command failure = container::FailVolumeBackup{
      group->volumes, begun.error().context.substr(0, kMaxJobErrorBytes),
      context_.jobs.plausible_now().date_ms()};
  (void)co_await context_.jobs.service.propose(failure);
}

Task<Result<core::Index>> VolumeBackupsModule::begin(VolumeJob job, core::Index seen) {
  JobContext& jobs = context_.jobs;
  // No service is stopped or frozen for a job that cannot reach the repository.
  const core::NodeId worker = member_named(*context_.view(), job.worker);
  const auto checked = co_await context_.send(worker, CheckRepository(), kBackupCallTimeout);
  if (!checked) co_return core::fail(Errc::conflict, checked.error().context);
  const auto storage = co_await check_job_storage(jobs, job, JobStage::planned);
  if (!storage) co_return core::fail(Errc::conflict, storage.error().context);
  job.token = fmt::format("{:016x}", jobs.random.next());
  job.changed_ms = jobs.timers.wall_now();
  const container::Command command = container::BeginVolumeJob{job, seen};
  CO_TRY(const cmdlog::Outcome outcome, co_await jobs.service.propose(command));
  if (outcome.holds()) co_return core::Index{outcome.value};
  co_return core::fail(
      Errc::unavailable,
      fmt::format("volume {} has changed, or another job has begun", job.transfers[0].volume.name),
      "retry");
}

/// A worker removes its own snapshot, unless it dies or its job is cancelled.
Task<void> VolumeBackupsModule::remove_leftover_snapshots() {
  const container::StatePtr view = context_.view();
  std::erase_if(cleaned_, [&view](core::Index id) { return !view->volume_jobs.contains(id); });
  // One removal covers the earlier jobs in the same directory.
  std::map<container::Storage, core::Index> latest;
  for (const auto& [id, job] : view->volume_jobs) {
    if (job.is_running() || job.backup.method != container::BackupMethod::snapshot) continue;
    const container::DriveSnapshot snapshot = drive_snapshot_of(*view, id, job);
    latest[{snapshot.drive, snapshot.directory}] = id;
  }
  for (const auto& entry : latest) {
    const core::Index id = entry.second;
    const VolumeJob& job = view->volume_jobs.at(id);
    const std::string node = choose_node(*view, job.transfers[0].volume, entry.first, job.worker);
    if (cleaned_.contains(id) || node != context_.jobs.self()) continue;
    std::string activity = "removing a snapshot";
    auto removal = context_.cephfs.remove_snapshots(drive_snapshot_of(*view, id, job));
    const auto removed =
        co_await context_.within(kBackupCallTimeout, std::move(activity), std::move(removal));
    if (removed) cleaned_.insert(id);
  }
}

Task<Result<void>> VolumeBackupsModule::await_view(core::Index applied) {
  const auto is_current = [applied](const container::State& state) {
    return state.applied >= applied;
  };
  const bool has_view = co_await context_.jobs.until(is_current, kJobCallWait);
  if (has_view) co_return Result<void>();
  co_return core::fail(Errc::unavailable, "its view of the cluster is outdated");
}

Task<Result<std::uint64_t>> VolumeBackupsModule::on_check(CheckRepository call) {
  CO_TRY_VOID(co_await await_view(call.applied));
  CO_TRY(ports::RepositoryAccess access, context_.access());
  CO_TRY_VOID(co_await context_.repository.open(std::move(access), false));
  co_return 0U;
}

Task<Result<std::uint64_t>> VolumeBackupsModule::on_flush(FlushWriters call) {
  CO_TRY_VOID(co_await await_view(call.applied));
  auto work = context_.within(kEarlyFlushTimeout, "flushing the volumes", freezer_.flush(call.job));
  CO_TRY_VOID(co_await std::move(work));
  co_return 0U;
}

Task<Result<std::uint64_t>> VolumeBackupsModule::on_freeze(FreezeWriters call) {
  CO_TRY_VOID(co_await await_view(call.applied));
  CO_TRY_VOID(co_await freezer_.freeze(std::move(call)));
  co_return 0U;
}

/// A thaw must not wait for the view.
Task<Result<std::uint64_t>> VolumeBackupsModule::on_thaw(ThawWriters call) {
  CO_TRY_VOID(co_await freezer_.thaw(std::move(call)));
  co_return 0U;
}

Task<Result<std::uint64_t>> VolumeBackupsModule::on_quota(ApplyQuota call) {
  CO_TRY_VOID(co_await await_view(call.applied));
  std::string activity = "accessing drive " + call.storage.drive;
  auto work = context_.cephfs.apply_quota(call.storage, call.quota_bytes);
  co_return co_await context_.within(kBackupCallTimeout, std::move(activity), std::move(work));
}

std::vector<Sample> VolumeBackupsModule::samples() const {
  using container::BackupHealth;
  const container::StatePtr view = context_.view();
  std::vector<Sample> samples = quotas_.samples();
  for (const auto& [name, policy] : view->volumes.policies) {
    if (policy.quota_bytes.value_or(0) == 0 || copies_of(view->volumes, name).empty()) continue;
    samples.push_back(sample_of("clouduler_container_volume_quota_bytes", "Quota of a volume",
                                Sample::Kind::gauge, static_cast<double>(*policy.quota_bytes)));
    samples.back().labels = {{"volume", name}};
  }
  if (view->volume_backups.settings.repository.empty()) return samples;
  for (const auto& [key, row] : view->volumes.rows) {
    const auto status = backup_status_of(*view, key, context_.jobs.plausible_now().date_ms());
    if (status.health == BackupHealth::off) continue;
    const bool is_sound =
        status.health == BackupHealth::ok || status.health == BackupHealth::pending;
    samples.push_back(volume_gauge("clouduler_container_volume_last_backup_timestamp_seconds",
                                   "Time of the data in a volume's last backup; 0 if it has none",
                                   key, static_cast<double>(status.record.last.at_ms) / 1000));
    samples.push_back(volume_gauge("clouduler_container_volume_backup_healthy",
                                   "0 if a volume's backup has failed, is overdue, incomplete or "
                                   "paused, or has no method",
                                   key, is_sound ? 1 : 0));
  }
  std::ranges::stable_sort(samples, {}, &Sample::name);
  return samples;
}

}  // namespace drivers
