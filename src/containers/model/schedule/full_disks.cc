#include "containers/model/schedule/full_disks.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/health/problem_kinds.h"

namespace container {

bool should_resign(const State& state, core::NodeId leader) {
  const auto self = state.nodes.find(leader);
  if (self == state.nodes.end() || !self->second.facts.is_disk_full) return false;
  return std::ranges::any_of(state.nodes, [](const auto& other) {
    const NodeRow& node = other.second;
    return node.role == NodeRole::voter && node.epoch != core::Epoch{} && node.is_reachable &&
           !node.facts.is_disk_full;
  });
}

cluster::Problems disk_problems(const State& state) {
  cluster::Problems found;
  for (const auto& [id, node] : state.nodes) {
    if (!node.facts.is_disk_full || !node.is_reachable) continue;
    add(found, problem::kDiskFull, node.name,
        fmt::format("the disk of node {} is full, so the node gets no new work", node.name));
  }
  return found;
}

}  // namespace container
