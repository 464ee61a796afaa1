#include "containers/model/volumes/drive_volumes.h"

#include <algorithm>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/way_out.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

Storage instance_folder_of(const StackSpec& stack) {
  const std::string& folder = stack.behavior().instance_folder;
  const std::size_t slash = std::min(folder.find('/'), folder.size());
  return {folder.substr(0, slash), slash < folder.size() ? folder.substr(slash + 1) + "/" : ""};
}

/// The rows to add or to change, by target.
std::map<std::string, VolumeRows::value_type> drive_volume_changes(const State& state,
                                                                   const InstanceKey& instance,
                                                                   const Words& image_volumes) {
  const StackSpec& stack = state.stacks.at(instance.stack).spec;
  const ServiceSpec& service = stack.services.at(instance.service);
  std::map<std::string, VolumeRows::value_type> changes;
  if (!stack.has_failover_defaults()) return changes;
  const Words targets = instance_volume_targets(service, image_volumes);
  const Texts own = instance_volumes_of(state.volumes, instance);
  for (const auto& [target, name] : own) {
    const auto found = state.volumes.rows.find({name, ""});
    if (found == state.volumes.rows.end()) continue;
    const bool is_declared = std::ranges::count(targets, target) > 0;
    if (is_declared == (found->second.unused_by_image != image_of(service))) continue;
    changes.emplace(target, *found).first->second.second.unused_by_image =
        is_declared ? "" : image_of(service);
  }
  if (!has_drive_volumes(state, stack, service)) return changes;
  const Storage folder = instance_folder_of(stack);
  const core::Index index = next(state.applied);
  for (const std::string& target : targets) {
    if (own.contains(target)) continue;
    const std::string name =
        new_volume_record(state.cluster.identity, {instance, 0}, core::raw(index), target)
            .volume.name;
    const bool is_anonymous = std::ranges::count(service.mounts, target, &Mount::target) > 0;
    const VolumeRow row{.kind = is_anonymous ? VolumeKind::anonymous : VolumeKind::image,
                        .storage = {folder.drive, folder.path + name},
                        .stack = instance.stack,
                        .changed = index,
                        .target = target};
    changes.try_emplace(target, VolumeKey{name}, row);
  }
  return changes;
}

}  // namespace

bool has_drive_volumes(const State& state, const StackSpec& stack, const ServiceSpec& service) {
  return state.drive_ids.contains(instance_folder_of(stack).drive) && !service.is_global &&
         way_out(service).empty();
}

bool needs_drive_volumes(const State& state, const InstanceKey& instance,
                         const Words& image_volumes) {
  return !drive_volume_changes(state, instance, image_volumes).empty();
}

void update_drive_volumes(State& state, const InstanceKey& instance, const Words& image_volumes) {
  for (const auto& [target, change] : drive_volume_changes(state, instance, image_volumes)) {
    const auto& [key, row] = change;
    state.volumes.rows[key] = row;
    state.volumes.aliases[address_of(instance, target)] = key.name;
    const std::string address = address_of(row.storage);
    if (address != key.name) state.volumes.aliases[address] = key.name;
  }
}

}  // namespace container
