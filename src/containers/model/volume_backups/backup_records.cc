#include "containers/model/volume_backups/backup_records.h"

#include <algorithm>
#include <utility>

#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

void track_departing_copy(State& state, const VolumeKey& key, const VolumeChanges& changes,
                          core::WallMs at_ms) {
  VolumeBackups& backups = state.volume_backups;
  const auto found = state.volumes.rows.find(key);
  if (found == state.volumes.rows.end()) return;
  const VolumeRow& row = found->second;
  // The data of such a bind equals its old source, and the new source replaces it.
  if (!row.seed.wanted.empty() && row.phase == VolumePhase::present) return;
  auto record = backups.records.extract(key);
  const auto successor = std::ranges::find_if(changes.put, [&key](const auto& put) {
    return put.first.name == key.name && put.second.phase == VolumePhase::staged;
  });
  if (successor != changes.put.end()) {
    if (record) backups.records[successor->first] = std::move(record.mapped());
  } else if (row.phase == VolumePhase::deleting) {
    if (std::ranges::distance(copies_of(state.volumes, key.name)) > 1) return;
    backups.paused.erase(key.name);
    state.volumes.policies.erase(key.name);
  } else if (row.phase == VolumePhase::missing || (record && !record.mapped().last.id.empty())) {
    backups.paused.try_emplace(key.name, at_ms);
  }
}

}  // namespace

void track_volume_changes(State& state, const VolumeChanges& changes, core::WallMs at_ms) {
  if (!state.cluster.supports(feature::kVolumeBackups)) return;
  for (const VolumeKey& key : changes.retired) track_departing_copy(state, key, changes, at_ms);
  for (const VolumeKey& key : changes.dropped) track_departing_copy(state, key, changes, at_ms);
  for (const auto& [key, row] : changes.put) {
    if (row.phase == VolumePhase::missing) state.volume_backups.paused.try_emplace(key.name, at_ms);
  }
}

bool record_backup_failure(State& state, const std::vector<VolumeKey>& volumes,
                           const std::string& why, core::WallMs at_ms) {
  bool changes = false;
  for (const VolumeKey& key : volumes) {
    if (!state.volumes.rows.contains(key)) continue;
    VolumeBackupRecord& record = state.volume_backups.records[key];
    changes = changes || record.problem != why || record.failed_ms != at_ms;
    record.problem = why;
    record.failed_ms = at_ms;
  }
  return changes;
}

}  // namespace container
