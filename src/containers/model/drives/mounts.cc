#include "containers/model/drives/mounts.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/placement/drives.h"

namespace container {

const MountRow& mount_of(const State& state, core::NodeId node, const std::string& drive) {
  static const MountRow kDefault;
  const NodeRow* row = find_node(state, node);
  if (row == nullptr) return kDefault;
  const auto mount = row->mounts.find(drive);
  return mount == row->mounts.end() ? kDefault : mount->second;
}

bool is_attached(const State& state, core::NodeId node, const std::string& drive,
                 const std::string& client) {
  const MountRow& mount = mount_of(state, node, drive);
  return mount.phase == MountPhase::active && mount.client == client;
}

bool has_storage_fence(const State& state, core::NodeId node, const std::string& drive) {
  return !mount_of(state, node, drive).client.empty() || can_be_fenced(state, drive);
}

bool is_usable_elsewhere(const State& state, core::NodeId self, const std::string& drive) {
  return std::ranges::any_of(state.nodes, [&](const auto& node) {
    return node.first != self && node.second.is_reachable &&
           node.second.facts.drives.contains(drive);
  });
}

std::set<std::string> drives_of(const std::vector<Claim>& claims) {
  std::set<std::string> drives;
  for (const Claim& claim : claims) drives.insert(claim.drive);
  return drives;
}

bool has_writers(const State& state, core::NodeId node, const std::string& drive) {
  return std::ranges::any_of(state.writers, [&](const Writer& writer) {
    if (writer.claim.drive != drive) return false;
    const auto leaving = state.leaving.find(writer.run);
    if (leaving != state.leaving.end()) return leaving->second.node == node;
    const InstanceRow& row = state.instances.at(writer.run.instance);
    return row.node == node && !is_completed(row);
  });
}

bool is_mount_in_use(const State& state, core::NodeId node, const std::string& drive) {
  const auto was_user = [&](const auto& entry) {
    return entry.second.node == node && std::ranges::count(entry.second.fenced_drives, drive) > 0;
  };
  return has_writers(state, node, drive) || std::ranges::any_of(state.leaving, was_user);
}

bool is_on_any_node(const State& state, const std::string& drive) {
  return std::ranges::any_of(
      state.nodes, [&](const auto& node) { return node.second.facts.drives.contains(drive); });
}

std::vector<std::string> drive_warnings(const State& state, const StackSpec& stack) {
  std::set<std::string> mounted;
  std::set<std::string> written;
  for (const auto& [name, service] : stack.services) {
    for (const Mount& mount : service.mounts) {
      if (mount.kind != MountKind::drive) continue;
      mounted.insert(mount.source);
      if (!mount.read_only) written.insert(mount.source);
    }
  }
  std::vector<std::string> warnings;
  for (const std::string& drive : mounted) {
    if (is_on_any_node(state, drive)) continue;
    warnings.push_back(fmt::format(
        "warning: no node has a usable drive named {}, so the services that mount it cannot run; "
        "see `clouduler drive ls`",
        drive));
  }
  for (const std::string& drive : written) {
    if (!state.drive_ids.contains(drive) || can_be_fenced(state, drive)) continue;
    warnings.push_back(fmt::format(
        "warning: drive {} has no storage fence: a failed node's cached writes can overwrite data "
        "after a failover, and a container that hangs on the drive does not fail over; give the "
        "drive `type: cephfs` or a `fence_command`",
        drive));
  }
  return warnings;
}

}  // namespace container
