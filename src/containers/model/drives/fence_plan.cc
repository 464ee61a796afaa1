#include "containers/model/drives/fence_plan.h"

#include <algorithm>
#include <tuple>

#include "containers/model/drives/mounts.h"
#include "containers/model/state/features.h"

namespace container {

std::vector<FenceTarget> due_fences(const State& state) {
  std::vector<FenceTarget> due;
  for (const auto* nodes : {&state.nodes, &state.removed}) {
    for (const auto& [id, node] : *nodes) {
      for (const auto& [drive, mount] : node.mounts) {
        if (mount.phase != MountPhase::fencing) continue;
        if (mount.client.empty() && !has_writers(state, id, drive)) continue;
        due.push_back({id, drive, mount.version});
      }
    }
  }
  return due;
}

std::vector<core::NodeId> fencing_nodes(const State& state, const FenceTarget& target) {
  const core::NodeId leader = state.lead.life.node;
  const bool can_delegate = state.cluster.supports(feature::kStorageFencing);
  std::vector<core::NodeId> nodes;
  for (const auto& [id, node] : state.nodes) {
    const bool is_available = id == leader || (can_delegate && node.is_reachable);
    if (is_available && std::ranges::binary_search(node.facts.fences, target.drive)) {
      nodes.push_back(id);
    }
  }
  std::ranges::sort(nodes, {}, [&](core::NodeId id) {
    const bool has_drive = state.nodes.at(id).facts.drives.contains(target.drive);
    return std::tuple(id == target.node, !has_drive, id != leader, id);
  });
  // An attempt by the target is likely to hang until its timeout.
  if (nodes.size() > 1) std::erase(nodes, target.node);
  return nodes;
}

}  // namespace container
