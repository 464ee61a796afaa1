#include "containers/service/api/releases/rebalancing.h"

#include <fmt/format.h>

#include <map>
#include <utility>
#include <vector>

#include "containers/model/schedule/rebalance.h"
#include "containers/service/api/names.h"
#include "containers/service/api/releases/release_json.h"

namespace drivers {
namespace {

using container::RebalanceMove;

api::Move move_message(const container::State& state, const RebalanceMove& move) {
  return {.instance = text_of(move.instance),
          .epoch = move.epoch,
          .from = node_name(state, move.from),
          .to = node_name(state, move.to),
          .with = instance_ids(move.with),
          .interrupts = move.interrupts};
}

std::vector<api::RebalancedNode> node_loads(const container::State& state,
                                            const std::vector<RebalanceMove>& moves) {
  std::map<core::NodeId, std::size_t> before;
  for (const auto& [key, row] : state.instances) {
    if (!is_completed(row)) before[row.node] += 1;
  }
  std::map<core::NodeId, std::size_t> after = before;
  for (const RebalanceMove& move : moves) {
    after[move.from] -= 1 + move.with.size();
    after[move.to] += 1 + move.with.size();
  }
  std::vector<api::RebalancedNode> nodes;
  nodes.reserve(state.nodes.size());
  for (const auto& [id, row] : state.nodes) {
    nodes.push_back({.name = row.name, .before = before[id], .after = after[id]});
  }
  return nodes;
}

std::unexpected<core::Error> malformed_moves() {
  return core::fail(core::Errc::invalid,
                    fmt::format("'moves' must be a list of 1 to {} moves, each as GET "
                                "/v1/rebalance returned it",
                                container::kMaxRebalanceMoves));
}

core::Result<core::NodeId> planned_node(const container::State& state, const std::string& name) {
  if (const auto id = find_node_id(state, name)) return *id;
  return core::fail(core::Errc::conflict,
                    fmt::format("the plan is stale: node '{}' does not exist", name));
}

core::Result<RebalanceMove> read_planned_move(const container::State& state,
                                              const api::Move& sent) {
  const auto key = container::parse_instance_key(sent.instance);
  if (!key) return malformed_moves();
  RebalanceMove move{.instance = *key, .epoch = sent.epoch, .interrupts = sent.interrupts};
  TRY(move.from, planned_node(state, sent.from));
  TRY(move.to, planned_node(state, sent.to));
  for (const std::string& other : sent.with) {
    const auto other_key = container::parse_instance_key(other);
    if (!other_key) return malformed_moves();
    move.with.push_back(*other_key);
  }
  return move;
}

/// The first of the request's `moves`, provided that none of them is stale.
core::Result<RebalanceMove> next_rebalance_move(const container::State& state,
                                                const std::vector<api::Move>& sent) {
  if (sent.empty() || sent.size() > container::kMaxRebalanceMoves) return malformed_moves();
  std::vector<RebalanceMove> moves;
  for (const api::Move& one : sent) {
    TRY(RebalanceMove move, read_planned_move(state, one));
    moves.push_back(std::move(move));
  }
  TRY_VOID(check_rebalance(state, moves));
  return moves.front();
}

}  // namespace

api::RebalancePlan show_rebalance_plan(const container::State& state) {
  const container::RebalancePlan plan = container::plan_rebalance(state);
  api::RebalancePlan shown{.truncated = plan.is_truncated, .nodes = node_loads(state, plan.moves)};
  for (const RebalanceMove& move : plan.moves) shown.moves.push_back(move_message(state, move));
  for (const auto& [key, why] : plan.pinned) {
    shown.pinned.push_back({.instance = text_of(key), .why = why});
  }
  return shown;
}

ports::Task<core::Result<api::RebalanceStarted>> start_rebalance_move(ApiCall& call,
                                                                      api::Rebalance request) {
  const container::StatePtr seen = call.service.view();
  const auto choose = [&] { return next_rebalance_move(*seen, request.moves); };
  CO_TRY(const RebalanceMove move, co_await call.compute(choose));
  const container::MoveInstance command{.instance = move.instance,
                                        .epoch = move.epoch,
                                        .to = move.to,
                                        .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "instance " + text_of(move.instance)));
  const container::StatePtr view = call.service.view();
  co_return api::RebalanceStarted{.started = move_message(*view, move),
                                  .applied_index = core::raw(view->applied)};
}

}  // namespace drivers
