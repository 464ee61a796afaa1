#include "containers/model/volumes/volume_inventory.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

using Entries = std::map<std::string, VolumeEntry>;

/// A service that has never run could start on any node.
bool may_use_node(const State& state, const std::string& stack, const std::string& service,
                  core::NodeId node) {
  const auto first = state.homes.lower_bound({stack, service, 0});
  const auto last = state.homes.upper_bound({stack, service, ~std::uint64_t{0}});
  return first == last ||
         std::any_of(first, last, [node](const auto& home) { return home.second == node; });
}

/// The named volumes of deployed stacks, whether or not the node has them.
Entries declared_volumes(const State& state, core::NodeId node) {
  Entries entries;
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      for (const Mount& mount : service.mounts) {
        if (mount.kind != MountKind::volume || mount.source.empty()) continue;
        const std::string volume = volume_name(row.spec, stack, mount.source);
        VolumeEntry& entry = entries[volume];
        if (entry.stack.empty() || row.cause.kind != DeployCause::Kind::run) entry.stack = stack;
        entry.name = volume;
        const std::string user = fmt::format("{}.{}", stack, name);
        const bool is_user = service.is_global || may_use_node(state, stack, name, node);
        if (is_user && std::ranges::count(entry.used_by, user) == 0) entry.used_by.push_back(user);
      }
    }
  }
  return entries;
}

/// Earlier releases left it to Docker to create named volumes, so those have no labels. Returns the
/// stack with the longest matching name among those that had local data on the node; empty: none.
std::string stack_by_prefix(const State& state, core::NodeId node, const FoundVolume& volume) {
  std::string stack;
  if (!volume.labels.empty()) return stack;
  for (const auto& [key, home] : state.homes) {
    const bool matches = home == node && volume.name.starts_with(key.stack + "_");
    if (matches && key.stack.size() > stack.size()) stack = key.stack;
  }
  return stack;
}

void add_instance_volume(const State& state, core::NodeId node, const FoundVolume& labelled_volume,
                         VolumeRecord record, Entries& entries) {
  for (const InstanceVolume& reported : state.nodes.at(node).facts.volumes) {
    if (reported.name == record.volume.name) record.volume.is_detached = reported.is_detached;
  }
  VolumeEntry& entry = entries[record.volume.name];
  entry.stack = record.volume.instance.stack;
  entry.kind = VolumeEntry::Kind::instance;
  if (record.is_pointer) entry.pointers.push_back(labelled_volume.name);
  if (is_in_use(state, node, record.volume)) {
    entry.used_by.push_back(text_of(record.volume.instance));
  }
}

}  // namespace

const char* name_of(VolumeEntry::Kind kind) {
  switch (kind) {
    case VolumeEntry::Kind::named: return "named";
    case VolumeEntry::Kind::instance: return "instance";
    case VolumeEntry::Kind::unlabelled: return "unlabelled";
  }
  return "unknown";
}

std::string recorded_name(const State& state, const std::string& node, const std::string& volume) {
  for (const auto& [key, row] : state.volumes.rows) {
    if (key.node == node && row.storage == Storage{"", volume}) return key.name;
  }
  return "";
}

std::vector<VolumeEntry> volume_inventory(const State& state, core::NodeId node,
                                          const std::vector<FoundVolume>& volumes) {
  if (!state.nodes.contains(node)) return {};
  Entries entries = declared_volumes(state, node);
  for (const FoundVolume& volume : volumes) {
    const RunLabels owner = from_labels(volume.labels);
    const bool is_ours = owner.cluster == state.cluster.identity;
    if (auto record = parse_record(volume.name, volume.labels); record && is_ours) {
      add_instance_volume(state, node, volume, std::move(*record), entries);
    } else if (is_ours && owner.run.instance.service.empty()) {  // Not the view that seeds a drive.
      entries[volume.name].stack = owner.run.instance.stack;
    } else if (std::string stack = stack_by_prefix(state, node, volume); !stack.empty()) {
      entries.try_emplace(volume.name, VolumeEntry{.name = {},
                                                   .stack = std::move(stack),
                                                   .kind = VolumeEntry::Kind::unlabelled});
    }
  }
  for (const auto& [key, row] : state.volumes.rows) {
    if (key.node != state.nodes.at(node).name || !row.storage.drive.empty()) continue;
    entries.try_emplace(row.storage.path, VolumeEntry{.name = {}, .stack = row.stack});
  }
  std::vector<VolumeEntry> present;
  for (const FoundVolume& volume : volumes) {
    const auto found = entries.find(volume.name);
    if (found == entries.end()) continue;
    VolumeEntry& entry = present.emplace_back(std::move(found->second));
    entry.name = volume.name;
    entry.is_mounted = volume.is_mounted;
  }
  std::ranges::sort(present, {}, &VolumeEntry::name);
  return present;
}

}  // namespace container
