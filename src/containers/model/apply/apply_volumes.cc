#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/runs.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/events.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/drive_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_removal.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// Returns whether the table has changed.
bool confirm_volume(State& state, const VolumeKey& key, const VolumeRow& found, core::Index seen) {
  if (is_being_retired(state.volumes, key, found.storage)) return false;
  for (const auto& [other, row] : copies_of(state.volumes, key.name)) {
    const bool is_stale = row.changed > seen && (other == key || !state.volumes.rows.contains(key));
    if (is_stale || row.storage != found.storage) return false;
  }
  const auto [at, is_new] = state.volumes.rows.try_emplace(key, found);
  VolumeRow& row = at->second;
  if (!is_new && row.phase != VolumePhase::expected && row.phase != VolumePhase::missing) {
    const bool has_labels = row.phase == VolumePhase::present && found.is_labelled;
    return has_labels && !std::exchange(row.is_labelled, true);
  }
  row.is_labelled = found.is_labelled;
  if (is_new) row.writers.clear();
  if (is_new) row.job = {};
  if (row.phase == VolumePhase::expected) row.seed.digest = found.seed.digest;
  row.phase = VolumePhase::present;
  row.changed = next(state.applied);
  return true;
}

/// The volume keeps its address, so that the instance gets it back together with its mount.
bool release_unmounted(State& state, const Run& run, const VolumeKey& key,
                       const std::string& image) {
  const auto row = state.volumes.rows.find(key);
  if (row == state.volumes.rows.end()) return false;
  row->second.unused_by_image = image;
  std::erase(row->second.writers, run);
  return true;
}

/// The run has no container yet, so it can still get claims.
Outcome report_image_volumes(State& state, const Run& run, const Words& image_volumes) {
  const InstanceKey& key = run.instance;
  if (!needs_drive_volumes(state, key, image_volumes)) return {.verdict = Verdict::redundant};
  InstanceRow& row = state.instances.at(key);
  const core::NodeId node = row.node;
  update_drive_volumes(state, key, image_volumes);
  remove_volume_writer(state, run);
  refresh_claims(state, key.stack);
  const bool has_drives = find_missing_drive(state, key, state.nodes.at(node)).empty();
  if (!has_drives || !find_hold(state, key).empty()) withdraw(state, key, row);
  if (row.node != node) return {};
  assign_volumes(state, key, node);
  add_volume_writer(state, run);
  return {};
}

}  // namespace

Outcome apply_one(State& state, const ChangeVolumes& command) {
  if (!state.cluster.supports(feature::kVolumeRows)) return {.verdict = Verdict::invalid};
  if (command.changes.empty()) return {.verdict = Verdict::redundant};
  if (!is_current(state.volumes, command.changes) || !has_valid_deletions(state, command.changes)) {
    return {.verdict = Verdict::changed_since};
  }

  for (const VolumeKey& key : command.changes.dropped) {
    const VolumeRow& row = state.volumes.rows.at(key);
    note(state, command.at_ms, "volume-removed",
         key.name + " was removed from " + location_text(key, row.storage) +
             (row.phase == VolumePhase::deleting ? "" : ", and no data was deleted"));
  }
  change_volumes(state, command.changes, command.at_ms);
  return {.verdict = Verdict::applied, .value = core::raw(next(state.applied))};
}

Outcome apply_one(State& state, const ReportVolumes& command) {
  if (!state.cluster.supports(feature::kVolumeRows)) return {.verdict = Verdict::invalid};
  if (command.run) {
    const auto row = state.instances.find(command.run->instance);
    const bool is_placed = row != state.instances.end() && row->second.node == command.life.node &&
                           row->second.epoch == command.run->epoch && !row->second.is_outdated;
    if (!is_placed) return {.verdict = Verdict::changed_since};
  }

  if (command.image_volumes) {
    if (!command.run || !state.cluster.supports(feature::kFailoverGroups)) {
      return {.verdict = Verdict::invalid};
    }
    return report_image_volumes(state, *command.run, *command.image_volumes);
  }

  bool changes = false;
  for (const auto& [key, found] : command.found) {
    if (command.run && state.volumes.rows.contains(key) && awaits_stream(state, key)) continue;
    if (command.run &&
        found.unused_by_image == image_of(*find_spec(state, command.run->instance))) {
      changes = release_unmounted(state, *command.run, key, found.unused_by_image) || changes;
      continue;
    }
    changes = confirm_volume(state, key, found, command.seen) || changes;
    if (!command.run || found.target.empty() || !state.volumes.rows.contains(key)) continue;
    changes = !std::exchange(state.volumes.rows.at(key).unused_by_image, "").empty() || changes;
    std::string& name = state.volumes.aliases[address_of(command.run->instance, found.target)];
    const VolumeKey before{std::exchange(name, key.name), key.node};
    if (before == key) continue;
    changes = true;
    const auto unused = state.volumes.rows.find(before);
    if (unused != state.volumes.rows.end() && unused->second.phase == VolumePhase::expected &&
        unused->second.job == core::Index{}) {
      state.volumes.rows.erase(unused);
    }
  }
  if (!changes) return {.verdict = Verdict::redundant};
  if (command.run) {
    assign_volumes(state, command.run->instance, command.life.node);
    add_volume_writer(state, *command.run);
  }
  const bool is_one_off = command.run && find_spec(state, command.run->instance)->runs_once;
  if (!is_one_off) note_backup_change(state, command.at_ms);
  return {};
}

}  // namespace container
