#pragma once

#include <iterator>
#include <string>

#include "base/core/random.h"
#include "containers/model/state/command.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/volume_table.h"

namespace tests {

/// An entry of the map, or the default of its type if the map is empty.
template <class Map>
typename Map::value_type random_entry(core::Random& random, const Map& map) {
  if (map.empty()) return {};
  return *std::next(map.begin(), static_cast<std::ptrdiff_t>(random.below(map.size())));
}

inline container::Command random_job_command(core::Random& random, const container::State& state) {
  using container::VolumeJob;
  for (const auto& [id, job] : state.volume_jobs) {
    if (!job.is_running() || random.chance(20)) continue;
    if (random.chance(30)) return container::AttemptVolumeJob{id, job.attempt + 1};
    const bool fails = random.chance(30);
    return container::EndVolumeJob{
        .job = id, .switches = !fails, .why = fails ? "it failed" : "", .attempt = job.attempt};
  }
  const auto [key, row] = random_entry(random, state.volumes.rows);
  const container::VolumeTransfer transfer{key, random_entry(random, state.nodes).second.name,
                                           row.storage};
  VolumeJob job{.kind = random.chance(50) ? VolumeJob::Kind::move : VolumeJob::Kind::import_archive,
                .transfers = {transfer},
                .token = std::to_string(random.next())};
  if (key.node.empty()) job.transfers.front().to_node.clear();
  return container::BeginVolumeJob{job, state.applied};
}

/// A command about volume backups or quotas that often applies to `state`.
inline container::Command random_backup_command(core::Random& random,
                                                const container::State& state) {
  const container::VolumeBackups& backups = state.volume_backups;
  if (const core::Index id = running_backup(state); id != core::Index{}) {
    const container::VolumeJob& job = state.volume_jobs.at(id);
    if (job.is_saved) return container::EndVolumeJob{.job = id, .attempt = job.attempt};
    return container::CompleteVolumeBackup{
        id, job.attempt, backups.settings.repository_id,
        std::vector(job.transfers.size(), container::SavedSnapshot{"0000000a", 1, 1})};
  }
  const auto [key, row] = random_entry(random, state.volumes.rows);
  const auto method = container::BackupMethod{static_cast<std::uint8_t>(random.below(5))};
  switch (random.below(6)) {
    case 0:
      return container::SetVolumeBackupSettings{{"/nas", std::string(64, "ab"[random.below(2)])},
                                                backups.version};
    case 1:
      return container::SetVolumePolicy{key.name, container::BackupRule{method}, random.below(2),
                                        random.chance(50)};
    case 2: return container::FailVolumeBackup{{key}, "it failed"};
    case 3: return container::ReportRetention{"", true, 1};
    default: break;
  }
  const container::VolumeJob job{.kind = container::VolumeJob::Kind::backup,
                                 .transfers = {{key, key.node, row.storage}},
                                 .token = std::to_string(random.next()),
                                 .is_live = random.chance(50)};
  return container::BeginVolumeJob{job, state.applied};
}

/// A command about volumes or stopped services that often applies to `state`.
inline container::Command random_volume_command(core::Random& random,
                                                const container::State& state) {
  const auto [key, row] = random_entry(random, state.volumes.rows);
  switch (random.below(8)) {
    case 0: {
      const auto [name, stack] = random_entry(random, state.stacks);
      return container::SetStopped{
          name, random.chance(50) ? "" : random_entry(random, stack.spec.services).first,
          random.chance(20)};
    }
    case 1: {
      container::VolumeChanges changes{.seen = state.applied};
      (random.chance(50) ? changes.retired : changes.dropped).push_back(key);
      return container::ChangeVolumes{changes};
    }
    case 2:
    case 3: {
      const auto [instance, placed] = random_entry(random, state.instances);
      if (placed.node == core::NodeId{}) break;
      const container::Run run{instance, placed.epoch};
      container::Texts mounted = recorded_instance_volumes(state, run);
      mounted.try_emplace("/image", "image-" + std::to_string(placed.epoch));
      return container::ReportVolumes{state.nodes.at(placed.node).life(placed.node), state.applied,
                                      volumes_to_confirm(state, run, mounted), run};
    }
    case 4:
      return container::SettleVolume{key, row.changed, container::SettleVolume::Step::renamed};
    default: break;
  }
  return random_job_command(random, state);
}

}  // namespace tests
