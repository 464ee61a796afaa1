#include "streams/model/plan/failover_plan.h"

#include <algorithm>

#include "base/core/encoding/duration.h"

namespace stream {
namespace {

/// What the lives of `node` own together.
Owned owned_by(const View& view, core::NodeId node) {
  Owned sum;
  for (auto at = view.owned.lower_bound(core::Life{node, core::Epoch{}});
       at != view.owned.end() && at->first.node == node; ++at) {
    sum.streams += at->second.streams;
    sum.open += at->second.open;
  }
  return sum;
}

}  // namespace

FailoverPlan plan_failover(const View& view, core::Life self, const cluster::HeartbeatClock& clock,
                           core::Beats limit) {
  FailoverPlan plan;
  if (!view.nodes.is_live(self)) return plan;
  for (const auto& [id, row] : view.nodes.rows) {
    const core::Life life{id, row.epoch};
    if (!row.fenced) {
      if (id == self.node || clock.silence(id) < limit) continue;
      plan.fences.push_back({.by = self, .life = life, .beats = row.beats});
      continue;
    }
    const Owned owned = owned_by(view, id);
    if (owned.open > 0 || !view.nodes.is_recovered(id)) plan.recoveries.push_back(life);
    if (owned.streams > owned.open) plan.placements.push_back(life);
  }
  return plan;
}

bool is_stall(std::uint64_t stuck_ms, core::Time node_timeout) {
  return stuck_ms > core::ms_of(node_timeout) / 16;
}

bool reports_working_wal(const cluster::NodeRow& row, core::Time node_timeout) {
  return !row.fenced && row.beats > 0 && row.stuck_ms < core::ms_of(node_timeout) / 4;
}

bool is_another_stuck(const cluster::Nodes& nodes, core::Life self, core::Time node_timeout) {
  return std::any_of(nodes.rows.begin(), nodes.rows.end(), [&](const auto& node) {
    const auto& [id, row] = node;
    return id != self.node && !row.fenced && is_stall(row.stuck_ms, node_timeout);
  });
}

bool should_give_up(const cluster::Nodes& nodes, core::Life self, core::Time stuck,
                    core::Time node_timeout) {
  if (stuck < node_timeout) return false;
  return std::any_of(nodes.rows.begin(), nodes.rows.end(), [&](const auto& node) {
    return node.first != self.node && reports_working_wal(node.second, node_timeout);
  });
}

}  // namespace stream
