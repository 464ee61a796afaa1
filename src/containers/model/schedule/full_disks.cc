#include "containers/model/schedule/full_disks.h"

#include <fmt/format.h>

#include <algorithm>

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

std::vector<std::string> disk_warnings(const State& state) {
  std::vector<std::string> warnings;
  for (const auto& [id, node] : state.nodes) {
    if (!node.facts.is_disk_full || !node.is_reachable) continue;
    warnings.push_back(fmt::format(
        "the disk of node {} is full, so the node gets no new work; free some space in Docker's "
        "data directory and in the daemon's",
        node.name));
  }
  return warnings;
}

}  // namespace container
