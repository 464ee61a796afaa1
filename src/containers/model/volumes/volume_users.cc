#include "containers/model/volumes/volume_users.h"

#include <algorithm>
#include <utility>

#include "containers/model/apply/backup_change.h"
#include "containers/model/placement/runs.h"
#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volume_backups/backup_records.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/drive_volumes.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Makes `key` the user's only copy. The user takes the place of removed services with its slot.
void assign_copy(State& state, const InstanceKey& user, const VolumeKey& key) {
  std::vector<InstanceKey>& users = state.volumes.rows.at(key).users;
  if (std::ranges::binary_search(users, user)) return;
  for (auto& [other, row] : copies_of(state.volumes, key.name)) {
    if (user.slot == 0 && other != key) continue;
    std::erase_if(row.users, [&](const InstanceKey& one) {
      return one == user ||
             (one.slot == user.slot && one.stack == user.stack && find_spec(state, one) == nullptr);
    });
  }
  users.insert(std::ranges::lower_bound(users, user), user);
}

/// The slot of a global instance is its node's ID, which changes when the node joins again or the
/// cluster is restored. The instance therefore takes its service's volumes that are on its node.
void claim_volumes_on_node(State& state, const InstanceKey& instance, const std::string& node) {
  const auto is_of_service = [&instance](const InstanceKey& user) {
    return user.stack == instance.stack && user.service == instance.service;
  };
  for (auto& [key, row] : state.volumes.rows) {
    if (key.node != node || row.target.empty() || std::ranges::none_of(row.users, is_of_service))
      continue;
    if (row.kind == VolumeKind::image && row.phase == VolumePhase::missing) continue;
    const std::string address = address_of(instance, row.target);
    if (state.volumes.rows.contains({volume_at(state.volumes, address), node})) continue;
    for (const InstanceKey& user : std::exchange(row.users, {instance})) {
      const std::string earlier = address_of(user, row.target);
      if (volume_at(state.volumes, earlier) == key.name) state.volumes.aliases.erase(earlier);
    }
    state.volumes.aliases[address] = key.name;
  }
}

void leave_instance_volumes(State& state, const InstanceKey& instance, const std::string& node) {
  for (const VolumeUse& use : volumes_of(state, instance)) {
    if (!use.is_local_of_instance() || state.volumes.rows.contains({use.name, node})) continue;
    state.volumes.aliases.erase(address_of(instance, use.target));
    for (auto& [key, row] : copies_of(state.volumes, use.name)) {
      // The instance on that node may still claim it.
      if (!find_spec(state, instance)->is_global) row.users.clear();
    }
    // The names of new volumes depend on the arrival. After a move, the instance can fail over to
    // its last node, where it must not get a second volume with the moved one's name.
    const auto placed = state.instances.find(instance);
    if (placed != state.instances.end() && placed->second.epoch == core::raw(next(state.applied))) {
      placed->second.arrived = placed->second.epoch;
    }
  }
}

std::string new_anonymous_name(const State& state, const InstanceKey& instance, core::NodeId node,
                               const std::string& target) {
  const auto row = state.instances.find(instance);
  const bool is_there = row != state.instances.end() && row->second.last == node;
  const std::uint64_t arrived = is_there ? row->second.arrived : core::raw(next(state.applied));
  return new_volume_record(state.cluster.identity, {instance, 0}, arrived, target).volume.name;
}

/// An instance that no longer exists gets the volume of its latest arrival.
void infer_instance_volumes(State& state) {
  std::map<std::string, std::uint64_t> latest;
  for (const auto& [id, node] : state.nodes) {
    for (const InstanceVolume& volume : node.facts.volumes) {
      const ServiceSpec* service = find_spec(state, volume.instance);
      const bool is_anonymous =
          service != nullptr &&
          std::ranges::count(instance_volume_targets(*service, {}), volume.target) > 0;
      VolumeRow& row = state.volumes.rows[{volume.name, node.name}];
      row = {.kind = is_anonymous ? VolumeKind::anonymous : VolumeKind::image,
             .phase = VolumePhase::present,
             .storage = {"", volume.name},
             .stack = volume.instance.stack,
             .changed = next(state.applied),
             .target = volume.target,
             .image = service == nullptr ? "" : service->image};
      const std::string address = address_of(volume.instance, volume.target);
      const auto instance = state.instances.find(volume.instance);
      const bool has_run = instance != state.instances.end() && instance->second.epoch != 0;
      if (has_run ? !is_in_use(state, id, volume) : volume.arrived < latest[address]) continue;
      latest[address] = volume.arrived;
      state.volumes.aliases[address] = volume.name;
      row.users = {volume.instance};
    }
  }
}

/// A home on a removed node must still keep its instance from starting empty.
void assign_on(State& state, const InstanceKey& instance, core::NodeId id,
               const std::string& node) {
  const ServiceSpec& service = *find_spec(state, instance);
  if (service.is_global) claim_volumes_on_node(state, instance, node);
  leave_instance_volumes(state, instance, node);
  for (VolumeUse& use : volumes_of(state, instance)) {
    if (use.name.empty()) {
      if (has_drive_volumes(state, state.stacks.at(instance.stack).spec, service)) continue;
      use.name = use.storage.path = new_anonymous_name(state, instance, id, use.target);
      state.volumes.aliases[address_of(instance, use.target)] = use.name;
    }
    const auto others = copies_of(state.volumes, use.name);
    const VolumeRow fresh{.kind = use.kind,
                          .storage = use.storage,
                          .stack = owning_stack(state, instance.stack),
                          .changed = next(state.applied),
                          .is_inferred = !others.empty() && others.front().second.is_inferred};
    const VolumeKey key = copy_on(state, use.name, use.storage, node);
    const auto [at, is_new] = state.volumes.rows.try_emplace(key, fresh);
    VolumeRow& row = at->second;
    if (is_new && use.kind == VolumeKind::bind) {
      row.seed.source = deployed_source(state, row.stack, use.name);
      if (!row.is_inferred) row.seed.digest = deployed_seed(state, row.stack, use.name);
    }
    if (row.stack.empty()) row.stack = fresh.stack;  // An import has created it.
    row.has_driver = row.has_driver || use.has_driver;
    InstanceKey user = instance;
    if (use.is_of_instance()) {
      row.kind = use.kind;
      row.target = use.target;
      row.image = service.image;
      row.unused_by_image.clear();
    } else if (service.is_global) {
      user.slot = 0;
    }
    if (!service.runs_once) assign_copy(state, user, key);
  }
}

/// An earlier version mounts the drive on which an instance's own volume was at the time. That
/// mount must end when the volume returns to a node: the instance can then leave the volume behind,
/// and a rollback would bring back the outdated data.
void forget_drive_mounts(State& state, const VolumeKey& key, const VolumeRow& row) {
  if (row.target.empty() || !row.storage.drive.empty() || row.users.empty()) return;
  const InstanceKey& owner = row.users.front();
  const auto stack = state.stacks.find(owner.stack);
  if (stack == state.stacks.end()) return;
  const auto is_of_volume = [&](const Mount& mount) {
    return mount.kind == MountKind::drive && mount.target == row.target &&
           volume_at(state.volumes, address_of(Storage{mount.source, mount.path})) == key.name;
  };
  for (core::Shared<StackVersion>& version : stack->second.history) {
    const core::Shared<StackVersion> before = version;
    for (const auto& [name, service] : before->spec.services) {
      // The owner may have had another name.
      if (name != owner.service && before->spec.services.contains(owner.service)) continue;
      if (std::ranges::none_of(service.mounts, is_of_volume)) continue;
      StackVersion edited = *version;
      make_instance_mount(row, edited.spec.services.at(name));
      version = std::move(edited);
    }
  }
}

}  // namespace

void assign_volumes(State& state, const InstanceKey& instance, core::NodeId node) {
  const NodeRow* row = find_node(state, node);
  assign_on(state, instance, node,
            row != nullptr ? row->name : "#" + std::to_string(core::raw(node)));
}

void mark_driver_volumes(State& state, const std::string& stack) {
  const StackSpec& spec = state.stacks.at(stack).spec;
  for (const auto& [key, volume] : spec.volumes) {
    if (volume.driver.empty()) continue;
    const std::string name = volume_name(spec, stack, key);
    for (auto& [copy, row] : copies_of(state.volumes, volume_at(state.volumes, name))) {
      row.has_driver = row.has_driver || row.storage == Storage{"", name};
    }
  }
}

void add_volume_writer(State& state, const Run& run) {
  const std::string& node = state.nodes.at(state.instances.at(run.instance).node).name;
  for (const VolumeUse& use : volumes_of(state, run.instance)) {
    if (!use.is_written || use.name.empty()) continue;
    VolumeRow& row = state.volumes.rows.at(copy_on(state, use.name, use.storage, node));
    if (std::ranges::count(row.writers, run) == 0) row.writers.push_back(run);
  }
}

void remove_volume_writer(State& state, const Run& run) {
  for (auto& [key, row] : state.volumes.rows) std::erase(row.writers, run);
}

void withdraw_volume_users(State& state, const VolumeKey& key) {
  const auto volume = state.volumes.rows.find(key);
  if (volume == state.volumes.rows.end()) return;
  const std::vector<Run>& writers = volume->second.writers;
  for (auto& [instance, row] : state.instances) {
    if (row.node == core::NodeId{}) continue;
    if (!key.node.empty() && state.nodes.at(row.node).name != key.node) continue;
    if (std::ranges::count(writers, Run{instance, row.epoch}) > 0 ||
        std::ranges::count(volumes_of(state, instance), key.name, &VolumeUse::name) > 0) {
      withdraw(state, instance, row);
    }
  }
  for (const Run& run : writers) {
    const auto leaving = state.leaving.find(run);
    if (leaving != state.leaving.end() && leaving->second.is_serving) {
      release(state, run, leaving->second);
    }
  }
}

void change_volumes(State& state, const VolumeChanges& changes, core::WallMs at_ms) {
  if (changes.empty()) return;
  for (const VolumeKey& key : changes.retired) withdraw_volume_users(state, key);
  for (const VolumeKey& key : changes.dropped) withdraw_volume_users(state, key);
  track_volume_changes(state, changes, at_ms);
  edit_volumes(state.volumes, changes, state.cluster.identity, next(state.applied));
  for (const auto& [key, row] : changes.put) forget_drive_mounts(state, key, row);
  for (auto& [name, stack] : state.stacks) {
    StackSpec resolved = stack.spec;
    resolve_volumes(state.volumes, name, resolved);
    for (auto& [key, row] : stack_instances(state, name)) {
      if (row.node == core::NodeId{}) continue;
      const bool is_remounted =
          resolved.services.at(key.service).mounts != stack.spec.services.at(key.service).mounts;
      const auto is_put = [&](const DataPin& pin) { return changes.put.contains(pin.volume); };
      if (is_remounted || std::ranges::any_of(pins_against(state, key, row.node), is_put)) {
        withdraw(state, key, row);
      }
    }
    stack.spec = std::move(resolved);
    derive_groups(state, name);
    if (stack.spec.has_failover_defaults()) refresh_claims(state, name);
  }
  note_backup_change(state, at_ms);
}

void infer_volume_rows(State& state) {
  infer_instance_volumes(state);
  for (const auto& [key, node] : state.homes) {
    const ServiceSpec* service = find_spec(state, key);
    if (service != nullptr && is_tied(*service)) assign_volumes(state, key, node);
  }
  for (const auto& [key, row] : state.instances) {
    const bool is_placed = row.node != core::NodeId{};
    if (is_placed || (state.nodes.contains(row.last) && !is_tied(*find_spec(state, key)))) {
      assign_volumes(state, key, row.last);
    }
    if (is_placed) add_volume_writer(state, {key, row.epoch});
  }
  for (auto& [key, row] : state.volumes.rows) {
    row.is_inferred = true;
    row.seed.digest.clear();  // Any earlier version of the stack may have seeded it.
    const bool is_lost = !key.node.empty() && member_named(state, key.node) == core::NodeId{};
    if (is_lost) row.phase = VolumePhase::missing;
  }
}

void forget_volumes_of_run(State& state, const std::string& stack) {
  for (const InstanceKey& instance : instances_with_volumes(state.volumes, stack)) {
    for (const auto& own : instance_volumes_of(state.volumes, instance)) {
      std::erase_if(state.volumes.rows, [&own](const auto& copy) {
        return copy.first.name == own.second && copy.second.users.empty() &&
               copy.second.job == core::Index{} && copy.second.phase <= VolumePhase::missing &&
               copy.second.storage.drive.empty();
      });
    }
  }
  std::erase_if(state.volumes.aliases,
                [&stack](const auto& alias) { return alias.first.starts_with(stack + "."); });
}

void lose_volumes_of_node(State& state, const std::string& node) {
  std::erase_if(state.volumes.rows, [&node](const auto& entry) {
    const VolumeRow& row = entry.second;
    const bool is_empty = row.phase == VolumePhase::expected && !row.is_inferred;
    return entry.first.node == node && is_empty && row.job == core::Index{};
  });
  for (auto& [key, row] : state.volumes.rows) {
    const bool has_data = row.phase == VolumePhase::present || row.phase == VolumePhase::staged ||
                          (row.phase == VolumePhase::expected && row.is_inferred);
    if (key.node != node || !has_data) continue;
    row.staging.clear();
    row.phase = VolumePhase::missing;
    row.changed = next(state.applied);
  }
}

}  // namespace container
