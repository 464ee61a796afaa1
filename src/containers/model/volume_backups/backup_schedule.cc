#include "containers/model/volume_backups/backup_schedule.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "base/core/future_time.h"
#include "base/core/path.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/spec/short_list.h"
#include "containers/model/storage/ceph_facts.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

constexpr core::WallMs kBackupRetryMs = 600'000;
constexpr core::WallMs kStopBackupRetryMs = 3'600'000;  // Each attempt interrupts a service.
constexpr std::size_t kMaxWarnedVolumes = 10;

bool has_backup_method(const BackupRule& rule) {
  return rule.method != BackupMethod::unset && rule.method != BackupMethod::none;
}

/// The first scheduled time after `after_ms`.
core::WallMs next_backup_slot(const VolumeBackupSettings& settings, core::WallMs after_ms) {
  const auto interval = static_cast<core::WallMs>(settings.interval_ms);
  const core::WallMs offset = static_cast<core::WallMs>(settings.at_ms) % interval;
  return after_ms + interval - (after_ms + interval - offset) % interval;
}

VolumeBackupRecord backup_record_of(const State& state, const VolumeKey& key) {
  const auto record = state.volume_backups.records.find(key);
  return record == state.volume_backups.records.end() ? VolumeBackupRecord() : record->second;
}

/// Reads the stored times of one copy's schedule.
struct ScheduleClock {
  core::WallMs now_ms = 0;
  core::WallMs attempted_ms = 0;  // Replaces a time in the future; 0: long ago.

  core::WallMs plausible(core::WallMs stored_ms) const {
    if (!core::is_from_the_future(stored_ms, now_ms)) return stored_ms;
    return core::is_from_the_future(attempted_ms, now_ms) ? 0 : attempted_ms;
  }
};

/// When the copy's next backup becomes due, regardless of failed attempts.
core::WallMs scheduled_backup_time(const State& state, const VolumeKey& key, ScheduleClock clock) {
  const SavedSnapshot last = backup_record_of(state, key).last;
  const core::WallMs chosen_ms =
      std::max(state.volume_backups.enabled_ms, policy_of(state, key.name).backup_changed_ms);
  return next_backup_slot(state.volume_backups.settings,
                          clock.plausible(last.id.empty() ? chosen_ms : last.at_ms));
}

core::WallMs next_backup_attempt(const State& state, const VolumeKey& key, BackupMethod method,
                                 ScheduleClock clock) {
  const VolumeBackupRecord record = backup_record_of(state, key);
  if (record.problem.empty()) return scheduled_backup_time(state, key, clock);
  const core::WallMs pause = method == BackupMethod::stop ? kStopBackupRetryMs : kBackupRetryMs;
  const core::WallMs failed_ms = clock.plausible(record.failed_ms);
  const core::WallMs retry_ms =
      std::min(failed_ms + pause, next_backup_slot(state.volume_backups.settings, failed_ms));
  // The attempt that failed does not count as the last backup.
  return std::max(retry_ms, scheduled_backup_time(state, key, {.now_ms = clock.now_ms}));
}

std::string warned_volumes_text(Words names) {
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return short_list(names, kMaxWarnedVolumes, "and ");
}

std::string find_unsaved_part(const State& state, const VolumeKey& key) {
  for (const InstanceKey& user : state.volumes.rows.at(key).users) {
    for (const auto& [inner, outer] : nested_volumes(state, user)) {
      const VolumeKey& copy = copies_of(state.volumes, inner.name).front().first;
      if (outer.name != key.name || has_backup_method(backup_rule_of(state, copy))) continue;
      return fmt::format(
          "the backup of volume {} lacks {}, which the image of {} keeps in volume {}", key.name,
          inner.target, text_of(user), inner.name);
    }
  }
  return "";
}

}  // namespace

bool is_cephfs_drive(const State& state, const std::string& drive) {
  return std::ranges::any_of(state.nodes, [&](const auto& node) {
    return !mount_of(state, node.first, drive).client.empty();
  });
}

const VolumePolicy& policy_of(const State& state, const std::string& volume) {
  static const VolumePolicy kNoPolicy;
  const auto policy = state.volumes.policies.find(volume);
  return policy == state.volumes.policies.end() ? kNoPolicy : policy->second;
}

BackupRule backup_rule_of(const State& state, const VolumeKey& key) {
  const BackupRule& chosen = policy_of(state, key.name).backup;
  if (chosen.method > BackupMethod::snapshot) return chosen;
  const VolumeRow& row = state.volumes.rows.at(key);
  if (is_cephfs_drive(state, row.storage.drive)) return {BackupMethod::snapshot};
  // Volumes that no compose file declares, or whose files are elsewhere, need no decision.
  const auto stack = state.stacks.find(row.stack);
  const bool fails_over = !row.storage.drive.empty() && stack != state.stacks.end() &&
                          stack->second.spec.has_failover_defaults();
  const bool is_exempt = (row.kind == VolumeKind::image && !fails_over) || row.has_driver;
  return {is_exempt ? BackupMethod::none : BackupMethod::unset};
}

std::vector<BackupGroup> backup_groups(const State& state) {
  using Key = std::tuple<std::string, std::string, std::string, BackupMethod, Words, std::string>;
  std::map<Key, BackupGroup> groups;
  if (state.volume_backups.settings.repository.empty()) return {};
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.phase != VolumePhase::present || state.volume_backups.paused.contains(key.name)) {
      continue;
    }
    BackupRule rule = backup_rule_of(state, key);
    if (!has_backup_method(rule)) continue;
    const std::string drive = key.node.empty() ? row.storage.drive : "";
    BackupGroup& group =
        groups[{row.stack, key.node, drive, rule.method, rule.command, rule.service}];
    group.rule = std::move(rule);
    group.volumes.push_back(key);
  }
  std::vector<BackupGroup> list;
  list.reserve(groups.size());
  for (auto& [key, group] : groups) list.push_back(std::move(group));
  return list;
}

core::Index running_backup(const State& state) {
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.is_running() && job.kind == VolumeJob::Kind::backup) return id;
  }
  return {};
}

std::optional<BackupGroup> next_due_backup(const State& state, core::WallMs now_ms,
                                           const BackupAttempts& attempts) {
  if (state.volume_backups.settings.interval_ms == 0 || running_backup(state) != core::Index{}) {
    return std::nullopt;
  }
  const auto is_held = [&state](const VolumeKey& key) {
    return state.volumes.rows.at(key).job != core::Index{};
  };
  std::optional<BackupGroup> next;
  core::WallMs earliest_ms = now_ms + 1;
  for (const BackupGroup& group : backup_groups(state)) {
    if (std::ranges::any_of(group.volumes, is_held)) continue;
    for (const VolumeKey& key : group.volumes) {
      const auto attempt = attempts.find(key);
      const ScheduleClock clock{now_ms, attempt == attempts.end() ? 0 : attempt->second};
      const core::WallMs due_ms = next_backup_attempt(state, key, group.rule.method, clock);
      if (due_ms >= earliest_ms) continue;
      earliest_ms = due_ms;
      next = group;
    }
  }
  return next;
}

Words incomplete_backup_warnings(const State& state, const VolumeJob& job) {
  Words warnings;
  for (const VolumeTransfer& one : job.transfers) {
    if (!state.volumes.rows.contains(one.volume)) continue;
    const std::string part = find_unsaved_part(state, one.volume);
    if (!part.empty()) warnings.push_back("warning: " + part);
  }
  return warnings;
}

const char* name_of(BackupHealth health) {
  switch (health) {
    case BackupHealth::off: return "off";
    case BackupHealth::unset: return "unset";
    case BackupHealth::paused: return "paused";
    case BackupHealth::pending: return "pending";
    case BackupHealth::ok: return "ok";
    case BackupHealth::failed: return "failed";
    case BackupHealth::overdue: return "overdue";
    case BackupHealth::incomplete: return "incomplete";
  }
  return "unknown";
}

BackupStatus backup_status_of(const State& state, const VolumeKey& key, core::WallMs now_ms) {
  const VolumeBackupSettings& settings = state.volume_backups.settings;
  const VolumeRow& row = state.volumes.rows.at(key);
  BackupStatus status{.record = backup_record_of(state, key)};
  const BackupRule rule = backup_rule_of(state, key);
  if (settings.repository.empty() || row.is_retired() || rule.method == BackupMethod::none) {
    return status;
  }
  if (!has_backup_method(rule)) {
    if (row.phase == VolumePhase::present) status.health = BackupHealth::unset;
    return status;
  }
  if (state.volume_backups.paused.contains(key.name) || row.phase == VolumePhase::missing) {
    status.health = BackupHealth::paused;
    return status;
  }
  status.health = status.record.last.id.empty() ? BackupHealth::pending : BackupHealth::ok;
  if (settings.interval_ms != 0 && row.phase == VolumePhase::present) {
    const ScheduleClock clock{.now_ms = now_ms};
    status.due_ms = next_backup_attempt(state, key, rule.method, clock);
    if (status.due_ms <= next_backup_slot(settings, 0)) status.due_ms = now_ms;
    core::WallMs since_ms = std::max(scheduled_backup_time(state, key, clock),
                                     clock.plausible(state.volume_backups.enabled_ms));
    const auto stack = state.stacks.find(row.stack);
    if (status.health == BackupHealth::pending && stack != state.stacks.end()) {
      since_ms = std::max(since_ms, clock.plausible(stack->second.deployed_ms));
    }
    if (now_ms >= since_ms + static_cast<core::WallMs>(settings.interval_ms)) {
      status.health = BackupHealth::overdue;
    }
  }
  if (status.health == BackupHealth::ok && !find_unsaved_part(state, key).empty()) {
    status.health = BackupHealth::incomplete;
  }
  if (!status.record.problem.empty()) status.health = BackupHealth::failed;
  return status;
}

cluster::Problems volume_backup_problems(const State& state, core::WallMs now_ms) {
  if (state.volume_backups.settings.repository.empty()) return {};
  std::map<BackupHealth, Words> names;
  std::string first_problem;
  Words misdated;
  for (const auto& [key, row] : state.volumes.rows) {
    const BackupStatus status = backup_status_of(state, key, now_ms);
    names[status.health].push_back(key.name);
    if (status.health != BackupHealth::off &&
        core::is_from_the_future(status.record.last.at_ms, now_ms)) {
      misdated.push_back(key.name);
    }
    if (status.health == BackupHealth::failed && first_problem.empty()) {
      first_problem = status.record.problem;
    }
  }
  cluster::Problems found;
  const auto warn = [&](BackupHealth health, const cluster::ProblemKind& kind, const char* what) {
    if (!names.contains(health)) return;
    add(found, kind, "", fmt::format("{}: {}", what, warned_volumes_text(names.at(health))));
  };
  warn(BackupHealth::failed, problem::kVolumeBackupFailed,
       "the latest backup of these volumes failed");
  if (!found.empty()) found.back().text += "; first error: " + first_problem;
  warn(BackupHealth::overdue, problem::kVolumeBackupOverdue,
       "the backup of these volumes is overdue");
  warn(BackupHealth::incomplete, problem::kVolumeBackupIncomplete,
       "the backup of these volumes lacks an image's VOLUME inside them");
  warn(BackupHealth::paused, problem::kVolumeBackupPaused, "backups are paused for these volumes");
  warn(BackupHealth::unset, problem::kVolumeBackupUnset, "these volumes are not backed up");
  if (!misdated.empty()) {
    add(found, problem::kVolumeBackupMisdated, "",
        "the latest backup of these volumes is dated in the future: " +
            warned_volumes_text(std::move(misdated)));
  }
  const std::string& repository = state.volume_backups.settings.repository;
  if (state.ceph.exists() && core::is_within(repository, kCephDrivePath)) {
    add(found, problem::kVolumeBackupInside, "",
        fmt::format(
            "the backup repository {} is on the cluster's own storage, and would be lost with it",
            repository));
  }
  if (const std::string& error = state.volume_backups.retention_problem; !error.empty()) {
    add(found, problem::kVolumeBackupRetention, "",
        "old volume backups could not be removed: " + error);
  }
  return found;
}

}  // namespace container
