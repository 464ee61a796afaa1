#include "containers/model/volumes/node_volumes.h"

#include <algorithm>
#include <set>

#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

const std::string& node_of_run(const State& state, const Run& run) {
  return state.nodes.at(state.instances.at(run.instance).node).name;
}

const VolumeRows::value_type* find_run_copy(const State& state, const Run& run,
                                            const VolumeUse& use) {
  const auto found =
      state.volumes.rows.find(copy_on(state, use.name, use.storage, node_of_run(state, run)));
  return found == state.volumes.rows.end() ? nullptr : &*found;
}

}  // namespace

std::map<VolumeKey, Storage> volumes_with_data(const State& state, const Run& run,
                                               const Words& targets) {
  std::map<VolumeKey, Storage> storages;
  for (const VolumeUse& use : volumes_of(state, run.instance)) {
    if (use.is_local_of_instance() && std::ranges::count(targets, use.target) == 0) continue;
    const auto* copy = find_run_copy(state, run, use);
    if (copy != nullptr && copy->second.phase != VolumePhase::expected) {
      storages[copy->first] = copy->second.storage;
    }
  }
  return storages;
}

bool has_lost_data(const VolumeRow& row, const StorageState& found) {
  return !confirms_row(row, found) || (row.is_labelled && found.is_empty && found.labels.empty());
}

Texts recorded_instance_volumes(const State& state, const Run& run) {
  Texts names;
  for (const VolumeUse& use : volumes_of(state, run.instance)) {
    const auto* copy = use.is_local_of_instance() ? find_run_copy(state, run, use) : nullptr;
    if (copy == nullptr) continue;
    // Such a row's name is a guess, and the labels on the node have the real one.
    if (copy->second.is_inferred && copy->second.phase == VolumePhase::expected) continue;
    names[use.target] = copy->second.storage.path;
  }
  return names;
}

VolumeRows volumes_to_confirm(const State& state, const Run& run, const Texts& instance_volumes) {
  VolumeRows rows;
  if (!state.cluster.supports(feature::kVolumeRows)) return rows;
  Texts unrecorded = instance_volumes;
  for (const VolumeUse& use : volumes_of(state, run.instance)) {
    const auto* copy = find_run_copy(state, run, use);
    if (copy == nullptr) continue;
    if (use.is_local_of_instance()) {
      const auto mounted = unrecorded.find(use.target);
      if (mounted == unrecorded.end() && copy->second.phase == VolumePhase::present) {
        rows.insert(*copy).first->second.unused_by_image =
            image_of(*find_spec(state, run.instance));
      }
      if (mounted == unrecorded.end() || mounted->second != copy->second.storage.path) continue;
      unrecorded.erase(mounted);
    }
    if (copy->second.phase != VolumePhase::present) rows.insert(*copy);
  }
  for (const auto& [target, name] : unrecorded) {
    rows[{name, node_of_run(state, run)}] = {.kind = VolumeKind::image,
                                             .storage = {"", name},
                                             .stack = owning_stack(state, run.instance.stack),
                                             .target = target};
  }
  return rows;
}

VolumeRows unconfirmed_volumes(const State& state, core::NodeId node) {
  VolumeRows rows;
  const NodeRow* self = find_node(state, node);
  for (const auto& [key, row] : state.volumes.rows) {
    const bool is_open = row.phase == VolumePhase::missing ||
                         (row.phase == VolumePhase::expected && row.is_inferred);
    if (is_open && self != nullptr && (key.node.empty() || key.node == self->name)) rows[key] = row;
  }
  return rows;
}

bool confirms_row(const VolumeRow& row, const StorageState& found) {
  if (!found.exists) return false;
  return row.phase != VolumePhase::missing || !found.is_empty ||
         project_of_volume(found.labels) == row.stack;
}

VolumeRows unrecorded_volumes(const State& state, core::NodeId node,
                              const std::map<std::string, Texts>& labelled) {
  VolumeRows rows;
  const NodeRow* self = find_node(state, node);
  if (self == nullptr || !state.cluster.supports(feature::kVolumeRows)) return rows;
  std::set<std::string> known;
  for (const auto& [key, row] : state.volumes.rows) {
    if (key.node == self->name && row.storage.drive.empty()) known.insert(row.storage.path);
  }
  for (const auto& [name, labels] : labelled) {
    const InstanceKey owner = from_labels(labels).run.instance;
    if (known.contains(name) || !owner.service.empty() || is_retired_name(name)) continue;
    if (volume_at(state.volumes, name) != name) continue;
    rows[{name, self->name}] = {.kind = kind_by_name(name),
                                .storage = {"", name},
                                .stack = owner.stack,
                                .is_inferred = true};
  }
  return rows;
}

}  // namespace container
