#include "containers/model/roster/stalled_joins.h"

#include <utility>

namespace container {

std::vector<RemoveNode> StalledJoins::look(const State& state, core::Time now, core::WallMs at_ms) {
  std::vector<RemoveNode> removals;
  std::map<core::NodeId, core::Time> waiting;
  for (const auto& [id, row] : state.nodes) {
    if (row.epoch != core::Epoch{}) continue;
    const core::Time since = since_.try_emplace(id, now).first->second;
    if (now - since > kJoinPatience) {
      removals.push_back({.node = id, .at_ms = at_ms});
    } else {
      waiting.emplace(id, since);
    }
  }
  since_ = std::move(waiting);
  return removals;
}

}  // namespace container
