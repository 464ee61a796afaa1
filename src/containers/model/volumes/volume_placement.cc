#include "containers/model/volumes/volume_placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/core/path.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/binds/bind_seeds.h"

namespace container {
namespace {

/// How strongly a copy belongs to an instance, from weakest to strongest.
enum class Affinity : std::uint8_t { none, any_copy, same_slot, old_home, same_stack, assigned };

Affinity affinity_of(const State& state, const InstanceKey& instance, const ServiceSpec& service,
                     const VolumeRows::value_type& copy) {
  const auto& [key, row] = copy;
  if (row.phase == VolumePhase::deleting) return Affinity::none;
  if (key.node.empty() || std::ranges::binary_search(row.users, instance)) {
    return Affinity::assigned;
  }
  if (!row.has_driver && !allows_node(state, service, key.node)) return Affinity::none;
  Affinity best = instance.slot == 1 || row.has_driver ? Affinity::any_copy : Affinity::none;
  const auto home = state.homes.find(instance);
  if (row.is_inferred && home != state.homes.end() &&
      home->second == member_named(state, key.node)) {
    best = Affinity::old_home;
  }
  for (const InstanceKey& user : row.users) {
    if (user.slot != instance.slot) continue;
    best =
        std::max(best, user.stack == instance.stack ? Affinity::same_stack : Affinity::same_slot);
  }
  return best;
}

bool mounts_volume(const State& state, const InstanceKey& instance, const std::string& name) {
  return std::ranges::count(volumes_of(state, instance), name, &VolumeUse::name) > 0;
}

/// A writer of the copy that is stopping, or that an update will take off the volume.
const Run* find_replaced_writer(const State& state, const Run& run, const std::string& name,
                                const VolumeRow& row) {
  for (const Run& other : row.writers) {
    if (other == run || other.epoch > run.epoch) continue;
    const auto leaving = state.leaving.find(other);
    const bool is_leaving = leaving != state.leaving.end();
    if (other.instance == run.instance) continue;  // The reconciler orders those.
    if (is_leaving ? !leaving->second.is_serving : !mounts_volume(state, other.instance, name)) {
      return &other;
    }
  }
  return nullptr;
}

/// Host paths have no rows, so a service with local data waits for every removed service of its
/// stack on the node. That also protects volumes below kVolumeRows.
const Run* find_removed_neighbor(const State& state, const InstanceKey& instance,
                                 core::NodeId node) {
  const ServiceSpec& service = *find_spec(state, instance);
  const bool has_rows = state.cluster.supports(feature::kVolumeRows);
  if (!has_host_data(service) && (has_rows || !is_tied(service))) return nullptr;
  for (auto at = state.leaving.lower_bound({{instance.stack, "", 0}, 0});
       at != state.leaving.end() && at->first.instance.stack == instance.stack; ++at) {
    if (at->second.node == node && find_spec(state, at->first.instance) == nullptr) {
      return &at->first;
    }
  }
  return nullptr;
}

/// A global service has its own copy of any other volume on each node.
std::vector<DataPin> driver_pins_of_global(const State& state, const InstanceKey& instance,
                                           const ServiceSpec& service) {
  std::vector<DataPin> pins;
  if (service.mounts.empty()) return pins;
  for (const VolumeUse& use : volumes_of(state, instance)) {
    const auto copies = copies_of(state.volumes, use.name);
    if (copies.empty() || !is_driver_volume(state, copies.front().first)) continue;
    const VolumeKey& key = copies.front().first;
    pins.push_back({.volume = key, .node = member_named(state, key.node)});
  }
  return pins;
}

}  // namespace

bool has_host_data(const ServiceSpec& service) {
  return std::ranges::any_of(service.mounts, [](const Mount& mount) {
    return mount.kind == MountKind::bind && is_local(mount);
  });
}

std::vector<VolumeUse> volumes_of(const State& state, const InstanceKey& instance) {
  if (!state.cluster.supports(feature::kVolumeRows) || find_spec(state, instance) == nullptr) {
    return {};
  }
  return volumes_of(state.volumes, state.stacks.at(instance.stack).spec, instance);
}

std::vector<Mount> drive_mounts_of(const State& state, const InstanceKey& instance) {
  const StackSpec& stack = state.stacks.at(instance.stack).spec;
  std::vector<Mount> mounts;
  for (const Mount& mount : stack.services.at(instance.service).mounts) {
    if (mount.kind != MountKind::drive) continue;
    Mount& copy = mounts.emplace_back();
    copy.kind = mount.kind;
    copy.source = mount.source;
    copy.path = mount.path;
    copy.subpath = mount.subpath;
    copy.target = mount.target;
    copy.read_only = mount.read_only;
  }
  add_drive_volumes(state.volumes, stack, instance, mounts);
  return mounts;
}

ServiceSpec instance_spec(const State& state, const InstanceKey& instance) {
  ServiceSpec service = *find_spec(state, instance);
  add_drive_volumes(state.volumes, state.stacks.at(instance.stack).spec, instance, service.mounts);
  return service;
}

VolumeKey copy_on(const State& state, const std::string& name, const Storage& storage,
                  const std::string& node) {
  return {name, state.drive_ids.contains(storage.drive) ? "" : node};
}

core::NodeId member_named(const State& state, const std::string& name) {
  for (const auto& [id, node] : state.nodes) {
    if (node.name == name) return id;
  }
  return {};
}

bool allows_node(const State& state, const ServiceSpec& service, const std::string& node) {
  if (service.constraints.empty()) return true;
  const core::NodeId id = member_named(state, node);
  return id == core::NodeId{} || satisfies(id, state.nodes.at(id), service.constraints);
}

std::vector<VolumeKey> copies_for(const State& state, const InstanceKey& instance,
                                  const ServiceSpec& service, const std::string& name) {
  std::vector<VolumeKey> best;
  Affinity highest = Affinity::any_copy;
  for (const auto& copy : copies_of(state.volumes, name)) {
    const Affinity affinity = affinity_of(state, instance, service, copy);
    if (affinity > highest) best.clear();
    highest = std::max(highest, affinity);
    if (affinity == highest) best.push_back(copy.first);
  }
  return best;
}

std::vector<DataPin> data_pins(const State& state, const InstanceKey& instance) {
  std::vector<DataPin> pins;
  const ServiceSpec* service = find_spec(state, instance);
  if (service == nullptr) return pins;
  if (service->is_global) return driver_pins_of_global(state, instance, *service);
  const bool has_rows = state.cluster.supports(feature::kVolumeRows);
  if (has_rows ? has_host_data(*service) : is_tied(*service)) {
    const auto home = state.homes.find(instance);
    if (home != state.homes.end()) pins.push_back({.volume = {}, .node = home->second});
  }
  for (const VolumeUse& use : volumes_of(state, instance)) {
    const std::vector<VolumeKey> copies = copies_for(state, instance, *service, use.name);
    if (copies.empty() || copies.front().node.empty()) continue;
    // Before volume rows, the users of a drive that is not replicated were not pinned.
    const bool was_unpinned =
        !use.storage.drive.empty() &&
        (state.volumes.rows.at(copies.front()).is_inferred || !use.is_written);
    pins.push_back({.volume = copies.front(),
                    .node = member_named(state, copies.front().node),
                    .may_fail_over = use.kind == VolumeKind::image || was_unpinned});
  }
  return pins;
}

bool has_image_data(const State& state, const DataPin& pin) {
  const auto row = state.volumes.rows.find(pin.volume);
  return row != state.volumes.rows.end() && row->second.kind == VolumeKind::image &&
         row->second.phase != VolumePhase::expected;
}

std::vector<DataPin> pins_against(const State& state, const InstanceKey& instance,
                                  core::NodeId node) {
  std::vector<DataPin> pins = data_pins(state, instance);
  std::erase_if(pins, [node](const DataPin& pin) { return pin.node == node || pin.may_fail_over; });
  return pins;
}

bool is_driver_volume(const State& state, const VolumeKey& key) {
  const auto row = state.volumes.rows.find(key);
  return row != state.volumes.rows.end() && row->second.has_driver &&
         row->second.storage.drive.empty();
}

std::optional<VolumeKey> find_driver_pin(const State& state, const InstanceKey& instance,
                                         core::NodeId node) {
  for (const DataPin& pin : pins_against(state, instance, node)) {
    if (is_driver_volume(state, pin.volume)) return pin.volume;
  }
  return std::nullopt;
}

std::string owning_stack(const State& state, const std::string& stack) {
  const DeployCause& cause = state.stacks.at(stack).cause;
  const bool is_one_off = cause.kind == DeployCause::Kind::run;
  return is_one_off ? cause.service.substr(0, cause.service.find('.')) : stack;
}

bool is_stopped(const StackRow& stack, const std::string& service) {
  return stack.is_stopped || std::ranges::count(stack.stopped, service) > 0;
}

bool is_stopped(const State& state, const InstanceKey& key, const InstanceRow& row) {
  return !is_completed(row) && is_stopped(state.stacks.at(key.stack), key.service);
}

std::string find_hold(const State& state, const InstanceKey& instance) {
  const StackRow& stack = state.stacks.at(instance.stack);
  if (stack.is_stopped) {
    return fmt::format("the stack is stopped; run `clouduler stack start {}`", instance.stack);
  }
  if (is_stopped(stack, instance.service)) {
    return fmt::format("the service is stopped; run `clouduler service start {}.{}`",
                       instance.stack, instance.service);
  }
  if (state.volume_jobs.empty()) return "";
  for (const VolumeUse& use : volumes_of(state, instance)) {
    for (const auto& [key, row] : copies_of(state.volumes, use.name)) {
      if (row.job != core::Index{}) return fmt::format("volume {} is being copied", key.name);
    }
  }
  return "";
}

std::string find_volume_obstacle(const State& state, const Run& run) {
  const core::NodeId node = state.instances.at(run.instance).node;
  if (!state.nodes.contains(node)) return "";
  for (const VolumeUse& use : volumes_of(state, run.instance)) {
    const VolumeKey key = copy_on(state, use.name, use.storage, state.nodes.at(node).name);
    const auto row = state.volumes.rows.find(key);
    if (row == state.volumes.rows.end()) continue;
    if (row->second.phase >= VolumePhase::staged ||
        is_being_retired(state.volumes, key, use.storage)) {
      return fmt::format("waiting for the data of volume {} to be replaced", use.name);
    }
    if (std::string seed = find_seed_obstacle(state, key); !seed.empty()) return seed;
    // On a replicated drive, claims order the writers.
    if (!use.is_written || key.node.empty()) continue;
    if (const Run* other = find_replaced_writer(state, run, use.name, row->second)) {
      return fmt::format("waiting for {} to stop writing to volume {}", text_of(other->instance),
                         use.name);
    }
  }
  const Run* removed = find_removed_neighbor(state, run.instance, node);
  return removed == nullptr ? ""
                            : fmt::format("waiting for {} to stop", text_of(removed->instance));
}

std::vector<NestedVolume> nested_volumes(const State& state, const InstanceKey& instance) {
  std::vector<NestedVolume> nested;
  const std::vector<VolumeUse> uses = volumes_of(state, instance);
  for (const VolumeUse& inner : uses) {
    if (inner.kind != VolumeKind::image || !inner.storage.drive.empty()) continue;
    for (const VolumeUse& outer : uses) {
      const bool contains = outer.kind != VolumeKind::image && outer.is_written &&
                            core::is_within(inner.target, outer.target);
      if (contains) nested.push_back({inner, outer});
    }
  }
  return nested;
}

std::string other_copy_choice(const State& state, const VolumeKey& lost) {
  for (const auto& [key, row] : copies_of(state.volumes, lost.name)) {
    if (key == lost || row.phase != VolumePhase::present) continue;
    return fmt::format("; to use the copy on node {0} instead, pass --adopt-volume {1}={0}",
                       key.node, key.name);
  }
  return "";
}

std::vector<InstanceKey> current_users(const State& state, const VolumeKey& key) {
  const VolumeRow& row = state.volumes.rows.at(key);
  std::set<InstanceKey> users;
  for (const InstanceKey& user : row.users) {
    if (mounts_volume(state, user, key.name)) users.insert(user);
  }
  if (!row.target.empty() && row.storage.drive.empty()) return {users.begin(), users.end()};
  for (const auto& [stack, stack_row] : state.stacks) {
    for (const auto& [name, service] : stack_row.spec.services) {
      const InstanceKey first{stack, name, service.is_global ? 0U : 1U};
      if (service.mounts.empty() || !mounts_volume(state, first, key.name)) continue;
      if (service.is_global
              ? allows_node(state, service, key.node)
              : std::ranges::count(copies_for(state, first, service, key.name), key) > 0) {
        users.insert(first);
      }
    }
  }
  return {users.begin(), users.end()};
}

}  // namespace container
