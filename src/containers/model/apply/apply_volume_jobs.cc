#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"
#include "containers/model/volume_backups/backup_records.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_jobs/job_rules.h"
#include "containers/model/volumes/binds/follow_source.h"
#include "containers/model/volumes/volume_groups.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

bool is_valid_job(const State& state, const VolumeJob& job) {
  const auto newest = state.cluster.supports(feature::kVolumeBackups)
                          ? VolumeJob::Kind::restore
                          : VolumeJob::Kind::follow_source;
  std::set<std::string> names;
  for (const VolumeTransfer& one : job.transfers) {
    if (!names.insert(one.volume.name).second || (one.is_new && !job.fills())) return false;
    if (!job.only_reads() && one.to.path.empty()) return false;
  }
  return job.is_running() && job.attempt == 0 && !job.token.empty() && !names.empty() &&
         job.kind <= newest && !job.is_saved && names.size() <= kMaxVolumeTransfers &&
         (!job.is_live || job.only_reads());
}

/// Another move or a deploy may have given the volume's users more data since the job was planned.
bool leaves_data_apart(const State& state, const VolumeJob& job, const VolumeTransfer& one) {
  return std::ranges::any_of(pins_against(state, one), [&job](const GroupPin& other) {
    return std::ranges::count(job.transfers, other.pin.volume, &VolumeTransfer::volume) == 0;
  });
}

bool may_begin_transfer(const State& state, const BeginVolumeJob& command,
                        const VolumeTransfer& one) {
  const auto copies = copies_of(state.volumes, one.volume.name);
  for (const auto& [key, row] : copies) {
    if (row.changed > command.seen || row.job != core::Index{}) return false;
  }
  if (!command.job.only_reads() && !find_destination_conflict(state, one).empty()) return false;
  if (one.is_new) return copies.empty();
  const auto row = state.volumes.rows.find(one.volume);
  if (row == state.volumes.rows.end()) return false;
  if (command.job.kind == VolumeJob::Kind::move && leaves_data_apart(state, command.job, one))
    return false;
  const VolumePhase phase = row->second.phase;
  return phase < VolumePhase::staged || (phase == VolumePhase::retired && command.job.only_reads());
}

/// One backup runs at a time, because retention needs the repository for itself.
bool may_begin_backup(const State& state, const VolumeJob& job) {
  return running_backup(state) == core::Index{} &&
         std::ranges::none_of(job.transfers, [&state](const VolumeTransfer& one) {
           return state.volume_backups.paused.contains(one.volume.name);
         });
}

void end_backup_job(State& state, const VolumeJob& job, const EndVolumeJob& command) {
  if (job.is_saved) return;
  std::vector<VolumeKey> keys;
  keys.reserve(job.transfers.size());
  for (const VolumeTransfer& one : job.transfers) keys.push_back(one.volume);
  record_backup_failure(state, keys, command.why, command.at_ms);
}

bool may_switch(const State& state, const VolumeJob& job) {
  return std::ranges::all_of(job.transfers, [&state](const VolumeTransfer& one) {
    return state.volumes.rows.at(one.volume).writers.empty() &&
           find_destination_conflict(state, one).empty();
  });
}

void switch_to_staged(State& state, const VolumeJob& job, core::WallMs at_ms) {
  VolumeChanges changes;
  for (std::size_t i = 0; i < job.transfers.size(); ++i) {
    const VolumeTransfer& one = job.transfers[i];
    // A node that has left the cluster cannot rename its copy.
    const bool is_gone =
        !one.volume.node.empty() && member_named(state, one.volume.node) == core::NodeId{};
    (is_gone ? changes.dropped : changes.retired).push_back(one.volume);
    VolumeRow& row = changes.put[destination_of(one)] = state.volumes.rows.at(one.volume);
    const std::string from = location_text(one.volume, row.storage);
    const std::string to = location_text(destination_of(one), one.to);
    if (job.kind == VolumeJob::Kind::move) {
      note(state, at_ms, "volume-moved",
           fmt::format("{} from {} to {}", one.volume.name, from, to));
    } else {
      row.seed = {.source = row.seed.source, .digest = one.seed.digest};
      state.volume_backups.paused.erase(one.volume.name);
      note(state, at_ms, "volume-replaced", fmt::format("{} on {}", one.volume.name, to));
    }
    row.phase = VolumePhase::staged;
    row.storage = one.to;
    row.staging = job.staging(i);
    row.is_inferred = false;
    row.is_labelled = false;
  }
  change_volumes(state, changes, at_ms);
}

/// Removes the jobs that ended first. Backups are counted apart, so that a schedule does not
/// displace the jobs whose staged data a node has yet to delete.
void trim_volume_jobs(State& state, bool of_backups) {
  std::map<core::Index, core::Index> ended;
  for (const auto& [id, job] : state.volume_jobs) {
    const bool is_backup = job.kind == VolumeJob::Kind::backup;
    if (!job.is_running() && is_backup == of_backups) ended[job.ended] = id;
  }
  for (; ended.size() > kKeptVolumeJobs; ended.erase(ended.begin())) {
    state.volume_jobs.erase(ended.begin()->second);
  }
}

}  // namespace

Outcome apply_one(State& state, const BeginVolumeJob& command) {
  if (!state.cluster.supports(feature::kVolumeRows) || !is_valid_job(state, command.job)) {
    return {.verdict = Verdict::invalid};
  }
  std::size_t running = 0;
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.token == command.job.token) {
      return {.verdict = Verdict::redundant, .value = core::raw(id)};
    }
    if (job.is_running()) ++running;
  }
  const auto may_begin = [&](const VolumeTransfer& one) {
    return may_begin_transfer(state, command, one);
  };
  if (running >= kMaxRunningVolumeJobs || !std::ranges::all_of(command.job.transfers, may_begin)) {
    return {.verdict = Verdict::changed_since};
  }
  if (command.job.kind == VolumeJob::Kind::backup && !may_begin_backup(state, command.job)) {
    return {.verdict = Verdict::changed_since};
  }

  const core::Index id = next(state.applied);
  for (const VolumeTransfer& one : command.job.transfers) {
    if (command.job.is_live) break;
    if (one.is_new) {
      const VolumeKind kind = one.to.drive.empty() ? VolumeKind::named : VolumeKind::drive_path;
      state.volumes.rows[one.volume] = {.kind = kind, .storage = one.to, .changed = id};
    }
    withdraw_volume_users(state, one.volume);
    state.volumes.rows.at(one.volume).job = id;
  }
  state.volume_jobs.emplace(id, command.job);
  return {.verdict = Verdict::applied, .value = core::raw(id)};
}

Outcome apply_one(State& state, const AttemptVolumeJob& command) {
  const auto found = state.volume_jobs.find(command.job);
  if (found == state.volume_jobs.end()) return {.verdict = Verdict::not_found};
  VolumeJob& job = found->second;
  if (!job.is_running() || command.attempt != job.attempt + 1) {
    return {.verdict = Verdict::changed_since};
  }
  job.attempt = command.attempt;
  return {};
}

Outcome apply_one(State& state, const EndVolumeJob& command) {
  const auto found = state.volume_jobs.find(command.job);
  if (found == state.volume_jobs.end()) return {.verdict = Verdict::not_found};
  VolumeJob& job = found->second;
  const bool has_failed = !command.why.empty();
  if (command.switches && (has_failed || job.only_reads())) return {.verdict = Verdict::invalid};
  if (!job.is_running() || (!has_failed && command.attempt != job.attempt) ||
      (command.switches && !may_switch(state, job))) {
    return {.verdict = Verdict::changed_since};
  }

  for (const VolumeTransfer& one : job.transfers) {
    if (job.is_live) break;
    VolumeRow& row = state.volumes.rows.at(one.volume);
    row.job = {};
    const bool is_unused = one.is_new && row.phase == VolumePhase::expected;
    if (is_unused && !command.switches) state.volumes.rows.erase(one.volume);
  }
  const std::string& name = job.transfers.front().volume.name;
  if (job.kind == VolumeJob::Kind::follow_source) {
    const auto is_unmodified = has_failed ? std::nullopt : std::optional(command.switches);
    for (const VolumeTransfer& one : job.transfers) {
      end_follow_job(state, one.volume, is_unmodified, command.at_ms);
    }
  } else if (job.kind == VolumeJob::Kind::backup) {
    end_backup_job(state, job, command);
  } else if (command.switches) {
    switch_to_staged(state, job, command.at_ms);
  }
  if (has_failed) {
    note(state, command.at_ms, "volume-job-failed", name_of(job.kind),
         fmt::format("{} failed: {}", name, command.why));
  } else if (job.kind == VolumeJob::Kind::export_archive) {
    note(state, command.at_ms, "volume-exported", name);
  }
  job.phase = has_failed ? VolumeJob::Phase::failed : VolumeJob::Phase::done;
  job.why = command.why;
  job.warnings = command.warnings;
  job.changed_ms = command.at_ms;
  job.ended = next(state.applied);
  trim_volume_jobs(state, job.kind == VolumeJob::Kind::backup);
  return {};
}

Outcome apply_one(State& state, const SettleVolume& command) {
  const auto found = state.volumes.rows.find(command.volume);
  if (found == state.volumes.rows.end()) return {.verdict = Verdict::not_found};
  VolumeRow& row = found->second;
  if (row.changed != command.changed || !is_ready_to_settle(state, command.volume)) {
    return {.verdict = Verdict::changed_since};
  }
  if (command.step > SettleVolume::Step::no_data) return {.verdict = Verdict::invalid};
  if (command.step == SettleVolume::Step::check) return {.verdict = Verdict::redundant};

  const bool has_data = command.step == SettleVolume::Step::renamed;
  row.changed = next(state.applied);
  row.staging.clear();
  if (row.phase == VolumePhase::staged) {
    row.phase = has_data ? VolumePhase::present : VolumePhase::missing;
  } else if (has_data) {
    row.phase = VolumePhase::retired;
    row.storage.path += retired_suffix(command.volume);
  } else {
    state.volumes.rows.erase(found);
  }
  note_backup_change(state, command.at_ms);
  return {};
}

}  // namespace container
