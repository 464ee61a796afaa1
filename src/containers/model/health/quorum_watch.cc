#include "containers/model/health/quorum_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/health/problem_kinds.h"

namespace container {
namespace {

// Long enough for the leader to fetch the problem from this node, and to announce it.
constexpr core::Time kOutageMemory = std::chrono::seconds(30);

}  // namespace

cluster::Problems QuorumWatch::see(const State& state, core::NodeId self,
                                   std::optional<core::Time> quorum_age, bool is_fenced,
                                   core::Time now) {
  const NodeRow& node = state.nodes.at(self);
  if (quorum_age > std::chrono::milliseconds(state.settings.fence_timeout_ms)) {
    const bool is_new = node.is_reachable && (!outage_ || outage_->ended);
    if (is_new) outage_ = Outage{.began = now - *quorum_age, .applied = state.applied};
    return {};
  }
  // The fence opens only after the node has applied the entries that it missed.
  if (!outage_ || is_fenced) return {};
  const core::Time ended = outage_->ended.emplace(outage_->ended.value_or(now));
  const bool was_unreachable = std::ranges::any_of(state.failovers, [&](const FailoverRow& row) {
    return row.node == self && row.flagged > outage_->applied;
  });
  if (was_unreachable || now - ended >= kOutageMemory) {
    outage_.reset();
    return {};
  }
  return {make_problem(
      problem::kQuorumInterrupted, node.name,
      fmt::format("node {} had no quorum for {}, and stopped its containers meanwhile", node.name,
                  core::rounded_duration_text(core::ms_of(ended - outage_->began))))};
}

}  // namespace container
