#include "containers/model/volume_jobs/job_rules.h"

#include <fmt/format.h>

#include "containers/model/volumes/volume_placement.h"

namespace container {

std::string find_destination_conflict(const State& state, const VolumeTransfer& transfer) {
  const VolumeKey to = destination_of(transfer);
  if (!to.node.empty() && member_named(state, to.node) == core::NodeId{}) {
    return fmt::format("node {} is not a member of the cluster", to.node);
  }
  for (const auto& [key, row] : copies_of(state.volumes, to.name)) {
    if (key == transfer.volume) continue;
    if (key == to) {
      return fmt::format(
          "node {0} has its own copy of the volume; if that is unused, remove it with `clouduler "
          "volume rm {1} --node {0}`",
          to.node, to.name);
    }
    if (row.storage != transfer.to) {
      return fmt::format("the volume has another copy on {}, and all copies use the same storage",
                         location_text(key, row.storage));
    }
  }
  const std::string address = address_of(transfer.to);
  const std::string owner = volume_at(state.volumes, address);
  if (owner != to.name && !copies_of(state.volumes, owner).empty()) {
    return fmt::format("{} belongs to volume {}", address, owner);
  }
  return "";
}

bool is_ready_to_settle(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (row.phase == VolumePhase::retiring) return row.writers.empty();
  return row.phase == VolumePhase::staged && !is_being_retired(state.volumes, key, row.storage);
}

std::string retired_suffix(const VolumeKey& key) {
  const std::size_t dot = key.name.rfind('.');
  return dot == std::string::npos ? ".retired" : key.name.substr(dot);
}

const char* name_of(VolumeJob::Kind kind) {
  switch (kind) {
    case VolumeJob::Kind::move: return "move";
    case VolumeJob::Kind::import_archive: return "import";
    case VolumeJob::Kind::export_archive: return "export";
    case VolumeJob::Kind::follow_source: return "update";
    case VolumeJob::Kind::backup: return "backup";
    case VolumeJob::Kind::restore: return "restore";
  }
  return "unknown";
}

}  // namespace container
