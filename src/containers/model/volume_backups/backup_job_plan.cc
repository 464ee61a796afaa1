#include "containers/model/volume_backups/backup_job_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/placement/claim_rules.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/model/volume_jobs/job_plan.h"
#include "containers/model/volume_jobs/job_rules.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

/// Somewhat less than a day, so that a daily backup always prunes.
constexpr core::WallMs kPruneIntervalMs = 20 * 3'600'000;

std::string parent_on_drive(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

bool has_volume_writers(const State& state, const BackupGroup& group) {
  return std::ranges::any_of(group.volumes, [&state](const VolumeKey& key) {
    return !state.volumes.rows.at(key).writers.empty();
  });
}

}  // namespace

core::Result<void> require_backup_repository(const State& state) {
  TRY_VOID(state.cluster.require(feature::kVolumeBackups));
  if (!state.volume_backups.settings.repository.empty()) return {};
  return core::fail(core::Errc::conflict, "the cluster has no repository for volume backups",
                    "run `clouduler volume backup-setup`");
}

core::Result<BackupGroup> backup_group_of(const State& state, const std::string& volume,
                                          const std::string& node) {
  TRY_VOID(require_backup_repository(state));
  TRY(const VolumeKey key, select_copy(state, {.volume = volume, .node = node}));
  for (BackupGroup& group : backup_groups(state)) {
    if (std::ranges::count(group.volumes, key) > 0) return std::move(group);
  }
  const VolumePhase phase = state.volumes.rows.at(key).phase;
  if (phase != VolumePhase::present) {
    return core::fail(
        core::Errc::conflict,
        fmt::format("volume {} is {}, so it has no data to back up", key.name, name_of(phase)));
  }
  if (state.volume_backups.paused.contains(key.name)) {
    return core::fail(
        core::Errc::conflict,
        fmt::format("backups of volume {} are paused until it is restored", key.name),
        fmt::format("to back up its present data, run `clouduler volume backup-resume {}`",
                    key.name));
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("volume {} is not backed up, because its method is {}", key.name,
                  name_of(backup_rule_of(state, key).method)),
      fmt::format("choose stop or command with `clouduler volume backup-method {}`", key.name));
}

core::Result<VolumeJob> plan_backup_job(const State& state, const BackupGroup& group) {
  if (const core::Index other = running_backup(state); other != core::Index{}) {
    return core::fail(core::Errc::conflict,
                      fmt::format("another backup is running as job {}", core::raw(other)),
                      "wait until it ends");
  }
  VolumeJob job{.kind = VolumeJob::Kind::backup, .backup = group.rule};
  // No container could run the command, and none may start while the files are read.
  if (group.rule.method == BackupMethod::command && !has_volume_writers(state, group)) {
    job.backup = {BackupMethod::stop};
  }
  job.is_live = job.backup.method != BackupMethod::stop;
  for (const VolumeKey& key : group.volumes) {
    job.transfers.push_back({key, key.node, state.volumes.rows.at(key).storage});
  }
  if (job.backup.method == BackupMethod::command) {
    const auto run = find_command_run(state, job);
    if (!run) {
      return core::fail(
          core::Errc::conflict,
          fmt::format("no instance{} is writing to volume {}, so its backup command cannot run",
                      group.rule.service.empty() ? "" : " of service " + group.rule.service,
                      group.volumes.front().name));
    }
    job.worker = state.nodes.at(state.instances.at(run->instance).node).name;
  }
  return check_planned_job(state, std::move(job));
}

std::optional<Run> find_command_run(const State& state, const VolumeJob& job) {
  for (const VolumeTransfer& one : job.transfers) {
    const auto row = state.volumes.rows.find(one.volume);
    if (row == state.volumes.rows.end()) continue;
    for (const Run& run : row->second.writers) {
      const auto instance = state.instances.find(run.instance);
      if (instance == state.instances.end() || instance->second.epoch != run.epoch ||
          instance->second.node == core::NodeId{} || is_completed(instance->second) ||
          find_spec(state, run.instance)->runs_once) {
        continue;
      }
      if (job.backup.service.empty() || job.backup.service == run.instance.service) return run;
    }
  }
  return std::nullopt;
}

DriveSnapshot drive_snapshot_of(const State& state, core::Index id, const VolumeJob& job) {
  // A volume can be a file, and a directory that has a snapshot cannot be removed.
  std::string directory = parent_on_drive(job.transfers.front().to.path);
  for (const VolumeTransfer& one : job.transfers) {
    while (!directory.empty() && !one.to.path.starts_with(directory + "/")) {
      directory = parent_on_drive(directory);
    }
  }
  return {job.transfers.front().to.drive, directory,
          fmt::format("{}{:016x}.{}-{:020}.{}", kDriveSnapshotPrefix, state.cluster.identity.low,
                      state.cluster.generation, core::raw(id), job.attempt)};
}

SnapshotWriters snapshot_writers(const State& state, const VolumeJob& job) {
  SnapshotWriters writers;
  for (const Writer& writer : state.writers) {
    const auto is_written = [&writer](const VolumeTransfer& one) {
      return !writer.claim.is_member && overlaps(writer.claim, {one.to.drive, one.to.path});
    };
    if (std::ranges::none_of(job.transfers, is_written)) continue;
    std::vector<Run>& runs = writers[node_of(state, writer.run)];
    if (std::ranges::count(runs, writer.run) == 0) runs.push_back(writer.run);
  }
  return writers;
}

std::vector<VolumeSnapshot> retention_filters(const State& state, const VolumeJob& job) {
  // A restore takes no lock on the repository, and may be reading a snapshot that would expire.
  for (const auto& [id, other] : state.volume_jobs) {
    if (other.is_running() && other.kind == VolumeJob::Kind::restore) return {};
  }
  std::vector<VolumeSnapshot> filters;
  for (const VolumeTransfer& one : job.transfers) {
    if (state.volume_backups.paused.contains(one.volume.name)) continue;
    const bool has_copies = std::ranges::distance(copies_of(state.volumes, one.volume.name)) > 1;
    filters.push_back({.volume = one.volume.name,
                       .node = has_copies ? one.volume.node : "",
                       .cluster = core::text_of(state.cluster.identity)});
  }
  return filters;
}

Retention retention_for(const State& state, const VolumeSnapshot& filter,
                        const std::vector<VolumeSnapshot>& snapshots,
                        const core::PlausibleTime& now) {
  // While a jump of the clock is not accepted, the new snapshot may be one of those in the future.
  const auto misdated = std::ranges::count_if(snapshots, [&](const VolumeSnapshot& one) {
    return one.volume == filter.volume && one.cluster == filter.cluster &&
           (filter.node.empty() || one.node == filter.node) &&
           core::is_from_the_future(one.at_ms, now.cutoff_ms(0));
  });
  Retention keep = state.volume_backups.settings.keep;
  for (std::uint32_t* count :
       {&keep.last, &keep.hourly, &keep.daily, &keep.weekly, &keep.monthly, &keep.yearly}) {
    if (*count > 0) *count += static_cast<std::uint32_t>(misdated);
  }
  return keep;
}

bool is_prune_due(const State& state, core::WallMs now_ms) {
  const core::WallMs pruned_ms = state.volume_backups.pruned_ms;
  return now_ms >= pruned_ms + kPruneIntervalMs || core::is_from_the_future(pruned_ms, now_ms);
}

}  // namespace container
