#include "containers/model/volumes/volume_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/spec/parts.h"

namespace container {
namespace {

constexpr const char* kRetiredInfix = ".retired-";

/// The storage of an instance's own volume, which need not have a row yet.
Storage instance_storage(const VolumeTable& table, const std::string& name) {
  const auto shared = table.rows.find({name, ""});
  return shared == table.rows.end() ? Storage{"", name} : shared->second.storage;
}

const Storage* current_storage(const VolumeTable& table, const std::string& name) {
  const auto copies = copies_of(table, name);
  return copies.empty() ? nullptr : &copies.front().second.storage;
}

bool is_anonymous_mount(const Mount& mount) {
  return mount.kind == MountKind::volume && mount.source.empty();
}

bool is_mounted_over(const ServiceSpec& service, const std::string& target) {
  return std::ranges::count(service.mounts, target, &Mount::target) > 0 ||
         std::ranges::count(service.files, target, &FileUse::target) > 0;
}

/// Returns the stack's key for a Docker volume, and declares the volume if necessary.
std::string declare_volume(StackSpec& stack, const std::string& stack_name,
                           const std::string& name) {
  for (const auto& [key, volume] : stack.volumes) {
    if (volume_name(stack, stack_name, key) == name) return key;
  }
  if (name.starts_with(stack_name + "_")) {
    std::string key = name.substr(stack_name.size() + 1);
    if (!key.empty() && stack.volumes.try_emplace(key).second) return key;
  }
  std::string key = name;
  while (!stack.volumes.try_emplace(key, VolumeSpec{.name = name}).second) key += "_";
  return key;
}

/// Makes a volume that has returned from a drive the first instance's own again. Other replicas
/// would otherwise mount it too.
void restore_instance_mount(const VolumeRow& row, const InstanceKey& first, StackSpec& stack) {
  const std::vector<Mount>& mounts = stack.services.at(first.service).mounts;
  const auto mount = std::ranges::find(mounts, row.target, &Mount::target);
  if (mount == mounts.end() || storage_of(stack, first.stack, *mount) != row.storage) return;
  const auto declared = stack.volumes.find(mount->source);
  if (declared != stack.volumes.end() && declared->second.is_external) return;
  make_instance_mount(row, stack.services.at(first.service));
}

/// An anonymous or image volume that was moved to a drive becomes a mount of that drive, unless
/// add_drive_volumes() gives it to its instance.
void resolve_instance_volumes(const VolumeTable& table, const InstanceKey& first,
                              StackSpec& stack) {
  ServiceSpec& service = stack.services.at(first.service);
  for (const auto& [target, name] : instance_volumes_of(table, first)) {
    const VolumeRow& row = copies_of(table, name).front().second;
    const Storage& storage = row.storage;
    if (storage.drive.empty()) {
      restore_instance_mount(row, first, stack);
      continue;
    }
    if (stack.has_failover_defaults() && copies_of(table, name).front().first.node.empty())
      continue;
    if (!is_mounted_over(service, target)) service.mounts.emplace_back().target = target;
    for (Mount& mount : service.mounts) {
      if (mount.target != target || !is_anonymous_mount(mount)) continue;
      point_mount_at(storage, first.stack, stack, mount);
    }
  }
}

}  // namespace

std::string address_of(const Storage& storage) {
  if (storage.drive.empty()) return storage.path;
  return "drive:" + storage.drive + (storage.path.empty() ? "" : "/") + storage.path;
}

std::string address_of(const InstanceKey& instance, const std::string& target) {
  return text_of(instance) + ":" + target;
}

std::optional<Storage> storage_of(const StackSpec& stack, const std::string& stack_name,
                                  const Mount& mount) {
  if (mount.kind == MountKind::drive) return Storage{mount.source, mount.path};
  if (mount.kind != MountKind::volume || mount.source.empty()) return std::nullopt;
  return Storage{"", volume_name(stack, stack_name, mount.source)};
}

std::string volume_at(const VolumeTable& table, const std::string& address) {
  const auto alias = table.aliases.find(address);
  return alias == table.aliases.end() ? address : alias->second;
}

Texts instance_volumes_of(const VolumeTable& table, const InstanceKey& instance) {
  Texts names;
  if (table.aliases.empty()) return names;
  const std::string prefix = address_of(instance, "");
  for (auto at = table.aliases.lower_bound(prefix);
       at != table.aliases.end() && at->first.starts_with(prefix); ++at) {
    if (!copies_of(table, at->second).empty()) names[at->first.substr(prefix.size())] = at->second;
  }
  return names;
}

std::set<InstanceKey> instances_with_volumes(const VolumeTable& table, const std::string& stack) {
  std::set<InstanceKey> instances;
  for (auto at = table.aliases.lower_bound(stack + ".");
       at != table.aliases.end() && at->first.starts_with(stack + "."); ++at) {
    const std::size_t colon = at->first.find(':');
    const auto instance = parse_instance_key(std::string_view(at->first).substr(0, colon));
    if (instance && colon != std::string::npos) instances.insert(*instance);
  }
  return instances;
}

/// A relative bind has the generated key `bind-HASH`.
VolumeKind kind_by_name(const std::string& name) {
  constexpr std::size_t kKeyLength = 21;
  const std::size_t key = name.rfind("bind-");
  if (key != std::string::npos && name.size() - key == kKeyLength) return VolumeKind::bind;
  return name.starts_with("drive:") ? VolumeKind::drive_path : VolumeKind::named;
}

void point_mount_at(const Storage& storage, const std::string& stack_name, StackSpec& stack,
                    Mount& mount) {
  const bool is_docker = storage.drive.empty();
  mount.kind = is_docker ? MountKind::volume : MountKind::drive;
  mount.source = is_docker ? declare_volume(stack, stack_name, storage.path) : storage.drive;
  mount.path = is_docker ? "" : storage.path;
}

void make_instance_mount(const VolumeRow& row, ServiceSpec& service) {
  const auto mount = std::ranges::find(service.mounts, row.target, &Mount::target);
  mount->kind = MountKind::volume;
  mount->source.clear();
  mount->path.clear();
  if (row.kind == VolumeKind::image) service.mounts.erase(mount);
}

std::vector<VolumeUse> volumes_of(const VolumeTable& table, const StackSpec& stack,
                                  const InstanceKey& instance) {
  const ServiceSpec& service = stack.services.at(instance.service);
  const Texts own = instance_volumes_of(table, instance);
  std::vector<VolumeUse> uses;
  for (const Mount& mount : service.mounts) {
    if (auto storage = storage_of(stack, instance.stack, mount)) {
      std::string name = volume_at(table, address_of(*storage));
      const VolumeKind kind = kind_by_name(name);
      if (mount.read_only && kind == VolumeKind::drive_path && copies_of(table, name).empty()) {
        continue;
      }
      uses.push_back({std::move(name), std::move(*storage), kind, mount.target, !mount.read_only,
                      has_driver(stack, mount)});
    } else if (is_anonymous_mount(mount)) {
      const std::string name = own.contains(mount.target) ? own.at(mount.target) : "";
      uses.push_back({name, instance_storage(table, name), VolumeKind::anonymous, mount.target,
                      !mount.read_only});
    }
  }
  for (const auto& [target, name] : own) {
    const std::string& unused_by = copies_of(table, name).front().second.unused_by_image;
    if (is_mounted_over(service, target) || unused_by == image_of(service)) continue;
    uses.push_back({name, instance_storage(table, name), VolumeKind::image, target, true});
  }
  return uses;
}

void add_drive_volumes(const VolumeTable& table, const StackSpec& stack,
                       const InstanceKey& instance, std::vector<Mount>& mounts) {
  if (!stack.has_failover_defaults() || instance_volumes_of(table, instance).empty()) return;
  for (const VolumeUse& use : volumes_of(table, stack, instance)) {
    if (!use.is_of_instance() || use.storage.drive.empty()) continue;
    auto mount = std::ranges::find(mounts, use.target, &Mount::target);
    if (mount == mounts.end()) mount = mounts.emplace(mount);
    mount->kind = MountKind::drive;
    mount->source = use.storage.drive;
    mount->path = use.storage.path;
    mount->target = use.target;
    mount->read_only = !use.is_written;
  }
}

void resolve_volumes(const VolumeTable& table, const std::string& stack_name, StackSpec& stack) {
  for (auto& [name, service] : stack.services) {
    for (Mount& mount : service.mounts) {
      const auto declared = storage_of(stack, stack_name, mount);
      if (!declared) continue;
      const Storage* storage = current_storage(table, volume_at(table, address_of(*declared)));
      if (storage == nullptr || *storage == *declared) continue;
      point_mount_at(*storage, stack_name, stack, mount);
    }
    resolve_instance_volumes(table, {stack_name, name, 1}, stack);
  }
}

VolumeKey retired_key(const VolumeKey& key, core::ClusterIdentity cluster, core::Index index) {
  const std::uint64_t tag = cluster.low & 0xffffffU;
  return {fmt::format("{}{}{}-{:06x}", key.name, kRetiredInfix, core::raw(index), tag), key.node};
}

bool is_retired_name(const std::string& name) {
  return name.find(kRetiredInfix) != std::string::npos;
}

VolumeKey former_key(const VolumeKey& retired) {
  return {retired.name.substr(0, retired.name.rfind(kRetiredInfix)), retired.node};
}

bool is_being_retired(const VolumeTable& table, const VolumeKey& key, const Storage& storage) {
  const std::string prefix = key.name + kRetiredInfix;
  for (auto at = table.rows.lower_bound({prefix, ""});
       at != table.rows.end() && at->first.name.starts_with(prefix); ++at) {
    const bool is_there = at->first.node == key.node && at->second.storage == storage;
    if (is_there && at->second.phase == VolumePhase::retiring) return true;
  }
  return false;
}

bool is_current(const VolumeTable& table, const VolumeChanges& changes) {
  const auto is_unchanged = [&](const std::string& name) {
    return std::ranges::all_of(copies_of(table, name), [&](const auto& copy) {
      return copy.second.changed <= changes.seen && copy.second.job == core::Index{};
    });
  };
  const auto may_drop = [&](const VolumeKey& key) {
    return table.rows.contains(key) && is_unchanged(key.name);
  };
  const auto may_retire = [&](const VolumeKey& key) {
    return may_drop(key) && table.rows.at(key).phase < VolumePhase::staged;
  };
  return std::ranges::all_of(changes.retired, may_retire) &&
         std::ranges::all_of(changes.dropped, may_drop) &&
         std::ranges::all_of(changes.put,
                             [&](const auto& row) { return is_unchanged(row.first.name); });
}

void edit_volumes(VolumeTable& table, const VolumeChanges& changes, core::ClusterIdentity cluster,
                  core::Index index) {
  for (const VolumeKey& key : changes.retired) {
    auto old = table.rows.extract(key);
    if (!old) continue;
    old.key() = retired_key(key, cluster, index);
    old.mapped().phase = VolumePhase::retiring;
    old.mapped().changed = index;
    old.mapped().users.clear();
    old.mapped().job = {};
    table.rows.insert(std::move(old));
  }
  for (const VolumeKey& key : changes.dropped) table.rows.erase(key);
  for (const auto& [key, given] : changes.put) {
    VolumeRow& row = table.rows[key];
    std::vector<Run> writers = std::move(row.writers);
    row = given;
    row.writers = std::move(writers);
    row.changed = index;
    row.job = {};
    std::ranges::sort(row.users);
    const std::string address = address_of(row.storage);
    if (!row.is_retired() && address != key.name) table.aliases[address] = key.name;
  }
  for (const VolumeKey& key : changes.dropped) {
    if (!copies_of(table, key.name).empty()) continue;
    std::erase_if(table.aliases, [&key](const auto& alias) { return alias.second == key.name; });
  }
  for (const auto& [address, name] : changes.aliases) {
    table.aliases.erase(address);
    if (!name.empty() && name != address) table.aliases.emplace(address, name);
  }
}

std::string location_text(const VolumeKey& key, const Storage& storage) {
  if (key.node == kUnknownNode) return "a node of the earlier cluster";
  if (storage.drive.empty()) return "node " + key.node;
  return address_of(storage) + (key.node.empty() ? "" : " on node " + key.node);
}

const char* name_of(VolumeKind kind) {
  switch (kind) {
    case VolumeKind::named: return "named";
    case VolumeKind::anonymous: return "anonymous";
    case VolumeKind::image: return "image";
    case VolumeKind::bind: return "bind";
    case VolumeKind::drive_path: return "drive-path";
  }
  return "unknown";
}

const char* name_of(VolumePhase phase) {
  switch (phase) {
    case VolumePhase::expected: return "expected";
    case VolumePhase::present: return "present";
    case VolumePhase::missing: return "missing";
    case VolumePhase::staged: return "staged";
    case VolumePhase::retiring: return "retiring";
    case VolumePhase::retired: return "retired";
    case VolumePhase::deleting: return "deleting";
  }
  return "unknown";
}

}  // namespace container
