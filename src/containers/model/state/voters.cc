#include "containers/model/state/voters.h"

#include <fmt/format.h>

#include <algorithm>

namespace container {
namespace {

struct OtherVoters {
  std::size_t all = 0;
  std::size_t answering = 0;
};

OtherVoters count_other_voters(const State& state, core::NodeId node) {
  OtherVoters others;
  for (const auto& [id, row] : state.nodes) {
    if (id == node || row.role != NodeRole::voter || row.epoch == core::Epoch{}) continue;
    others.all += 1;
    others.answering += row.is_reachable ? 1 : 0;
  }
  return others;
}

}  // namespace

bool can_decide_without(const State& state, core::NodeId node) {
  const OtherVoters others = count_other_voters(state, node);
  return 2 * others.answering > others.all;
}

bool can_elect_without(const State& state, core::NodeId node) {
  const OtherVoters others = count_other_voters(state, node);
  return 2 * others.answering > others.all + 1;
}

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

std::vector<std::string> voter_warnings(const State& state) {
  const auto votes = [](const auto& node) { return node.second.role == NodeRole::voter; };
  const auto voters = std::count_if(state.nodes.begin(), state.nodes.end(), votes);
  if (voters == 0 || voters % 2 == 1) return {};
  return {
      fmt::format("the cluster has an even number of voters ({}). Losing {} of them breaks the "
                  "quorum and stops all containers, just as with {}; add a voter or demote one",
                  voters, voters / 2, voters - 1)};
}

}  // namespace container
