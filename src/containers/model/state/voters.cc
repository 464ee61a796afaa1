#include "containers/model/state/voters.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/health/problem_kinds.h"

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

cluster::Problems voter_problems(const State& state) {
  const auto votes = [](const auto& node) { return node.second.role == NodeRole::voter; };
  const auto voters = std::count_if(state.nodes.begin(), state.nodes.end(), votes);
  if (voters == 0 || voters % 2 == 1) return {};
  return {make_problem(
      problem::kEvenVoters, "",
      fmt::format("the cluster has an even number of voters ({}). Losing {} of them breaks the "
                  "quorum and stops all containers, just as with {}",
                  voters, voters / 2, voters - 1))};
}

}  // namespace container
