#include <fmt/format.h>

#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"
#include "containers/model/volume_backups/backup_records.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/model/volumes/volume_table.h"

namespace container {

using cmdlog::Outcome;
using cmdlog::Verdict;

Outcome apply_one(State& state, const SetVolumeBackupSettings& command) {
  const VolumeBackupSettings& settings = command.settings;
  if (!state.cluster.supports(feature::kVolumeBackups) ||
      with_backup_settings({}, backup_setting_texts(settings)) != settings) {
    return {.verdict = Verdict::invalid};
  }
  VolumeBackups& backups = state.volume_backups;
  if (settings == backups.settings) return {.verdict = Verdict::redundant};
  if (command.seen != backups.version) return {.verdict = Verdict::changed_since};

  const bool is_other = settings.repository_id != backups.settings.repository_id;
  if (is_other) {
    backups.records.clear();
    backups.retention_problem.clear();
  }
  if (is_other || backups.settings.interval_ms == 0) backups.enabled_ms = command.at_ms;
  backups.settings = settings;
  backups.version = next(state.applied);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "settings-changed", "the settings of volume backups were changed");
  return {};
}

Outcome apply_one(State& state, const SetVolumePolicy& command) {
  if (!state.cluster.supports(feature::kVolumeBackups) ||
      (command.backup && !check_backup_rule(*command.backup))) {
    return {.verdict = Verdict::invalid};
  }
  if (copies_of(state.volumes, command.volume).empty()) return {.verdict = Verdict::not_found};
  VolumePolicy policy = policy_of(state, command.volume);
  if (command.backup && *command.backup != policy.backup) {
    policy.backup = *command.backup;
    policy.backup_changed_ms = command.at_ms;
  }
  if (command.quota_bytes) policy.quota_bytes = command.quota_bytes;
  const bool resumes = command.resumes && state.volume_backups.paused.erase(command.volume) > 0;
  if (resumes) note(state, command.at_ms, "volume-backups-resumed", command.volume);
  if (policy == policy_of(state, command.volume)) {
    return {.verdict = resumes ? Verdict::applied : Verdict::redundant};
  }
  state.volumes.policies[command.volume] = policy;
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "volume-policy-changed", command.volume);
  return {};
}

Outcome apply_one(State& state, const CompleteVolumeBackup& command) {
  const auto found = state.volume_jobs.find(command.job);
  if (found == state.volume_jobs.end()) return {.verdict = Verdict::not_found};
  VolumeJob& job = found->second;
  if (job.kind != VolumeJob::Kind::backup || command.snapshots.size() != job.transfers.size()) {
    return {.verdict = Verdict::invalid};
  }
  if (job.is_saved) return {.verdict = Verdict::redundant};
  // A live job does not lock its rows.
  const auto is_unchanged = [&](const VolumeTransfer& one) {
    const auto row = state.volumes.rows.find(one.volume);
    return row != state.volumes.rows.end() && row->second.changed < command.job;
  };
  if (!job.is_running() || command.attempt != job.attempt ||
      command.repository_id != state.volume_backups.settings.repository_id ||
      (job.is_live && !std::ranges::all_of(job.transfers, is_unchanged))) {
    return {.verdict = Verdict::changed_since};
  }

  for (std::size_t i = 0; i < job.transfers.size(); ++i) {
    const VolumeKey& key = job.transfers[i].volume;
    state.volume_backups.records[key] = {.last = command.snapshots[i]};
    job.transfers[i].snapshot = command.snapshots[i].id;
    if (!job.is_live) state.volumes.rows.at(key).job = {};
  }
  job.is_saved = true;
  job.is_live = true;
  return {};
}

Outcome apply_one(State& state, const FailVolumeBackup& command) {
  if (!state.cluster.supports(feature::kVolumeBackups) || command.volumes.empty() ||
      command.why.empty()) {
    return {.verdict = Verdict::invalid};
  }
  if (!record_backup_failure(state, command.volumes, command.why, command.at_ms)) {
    return {.verdict = Verdict::redundant};
  }
  note(state, command.at_ms, "volume-job-failed", "backup",
       fmt::format("{} failed: {}", command.volumes.front().name, command.why));
  return {};
}

Outcome apply_one(State& state, const ReportRetention& command) {
  if (!state.cluster.supports(feature::kVolumeBackups)) return {.verdict = Verdict::invalid};
  VolumeBackups& backups = state.volume_backups;
  const core::WallMs pruned_ms = command.has_pruned ? command.at_ms : backups.pruned_ms;
  if (command.problem == backups.retention_problem && pruned_ms == backups.pruned_ms) {
    return {.verdict = Verdict::redundant};
  }
  backups.retention_problem = command.problem;
  backups.pruned_ms = pruned_ms;
  return {};
}

}  // namespace container
