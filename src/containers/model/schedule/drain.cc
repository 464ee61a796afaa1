#include "containers/model/schedule/drain.h"

#include <utility>

#include "containers/model/apply/apply.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/placement/runs.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

// A group that moves with a writer takes two passes. The limit only guards against a loop.
constexpr int kMaxPasses = 10;

}  // namespace

void schedule_until_settled(State& state) {
  for (int pass = 0; pass < kMaxPasses; ++pass) {
    while (!state.leaving.empty()) forget(state, state.leaving.begin());
    const std::vector<Command> commands = plan_schedule(state, 0);
    if (commands.empty()) return;
    for (const Command& command : commands) {
      (void)apply(state, command);
      state.applied = next(state.applied);
    }
  }
}

DrainForecast forecast_drain(const State& state, core::NodeId node) {
  State after = state;
  if (after.lead.index == core::Index{}) after.lead.index = state.applied;
  after.nodes.at(node).availability = Availability::drained;
  std::vector<InstanceKey> affected;
  for (auto& [key, row] : after.instances) {
    if (row.last != node || is_completed(row) || is_stopped(state, key, row)) continue;
    if (key.stack != kProxyStack || !has_proxy_stack(state)) affected.push_back(key);
    withdraw(after, key, row);
  }
  schedule_until_settled(after);

  DrainForecast forecast;
  const Board board(after);
  for (InstanceKey& key : affected) {
    if (after.instances.at(key).node != core::NodeId{}) {
      forecast.moving.push_back(std::move(key));
      continue;
    }
    std::string why = find_spec(after, key)->is_global
                          ? std::string("a global service has one instance on each node")
                          : explain(board, key).text;
    forecast.stranded.push_back({.instance = std::move(key), .why = std::move(why)});
  }
  return forecast;
}

}  // namespace container
