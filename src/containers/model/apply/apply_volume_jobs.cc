#include "containers/model/apply/apply_areas.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/model/volumes/volume_users.h"

namespace container {

using cmdlog::Outcome;
using cmdlog::Verdict;

Outcome apply_one(State& state, const BeginVolumeJob& command) {
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.token != command.job.token) continue;
    return {.verdict = Verdict::redundant, .value = core::raw(id)};
  }
  if (command.job.transfers.empty() || command.job.phase != VolumeJob::Phase::running) {
    return {.verdict = Verdict::invalid};
  }
  VolumeChanges touched{.seen = command.seen};
  for (const VolumeTransfer& one : command.job.transfers) touched.retired.push_back(one.volume);
  if (!is_current(state.volumes, touched)) return {.verdict = Verdict::changed_since};

  const core::Index id = next(state.applied);
  for (const VolumeKey& key : touched.retired) {
    withdraw_volume_users(state, key);
    state.volumes.rows.at(key).job = id;
  }
  state.volume_jobs.emplace(id, command.job);
  return {.verdict = Verdict::applied, .value = core::raw(id)};
}

Outcome apply_one(State& state, const EndVolumeJob& command) {
  const auto found = state.volume_jobs.find(command.job);
  if (found == state.volume_jobs.end()) return {.verdict = Verdict::not_found};
  VolumeJob& job = found->second;
  if (job.phase != VolumeJob::Phase::running) return {.verdict = Verdict::changed_since};

  VolumeChanges changes;
  for (const VolumeTransfer& one : job.transfers) {
    VolumeRow& old = state.volumes.rows.at(one.volume);
    old.job = {};
    if (!command.switches) continue;
    changes.retired.push_back(one.volume);
    VolumeRow& row = changes.put[{one.volume.name, one.to_node}] = old;
    row.phase = VolumePhase::staged;
    row.storage = one.to;
    row.staging = job.token;
    if (job.kind != VolumeJob::Kind::move) row.seed = one.seed;
  }
  change_volumes(state, changes, command.at_ms);
  job.phase = command.why.empty() ? VolumeJob::Phase::done : VolumeJob::Phase::failed;
  job.why = command.why;
  job.changed_ms = command.at_ms;
  return {};
}

}  // namespace container
