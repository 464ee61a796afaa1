#include "containers/service/api/releases/rebalancing.h"

#include <fmt/format.h>

#include <map>
#include <utility>
#include <vector>

#include "containers/model/schedule/rebalance.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/names.h"
#include "containers/service/api/releases/release_json.h"

namespace drivers {
namespace {

using container::RebalanceMove;

ApiJson planned_move_json(const container::State& state, const RebalanceMove& move) {
  return ApiJson{{"instance", text_of(move.instance)},   {"epoch", move.epoch},
                 {"from", node_name(state, move.from)},  {"to", node_name(state, move.to)},
                 {"with", instance_ids_json(move.with)}, {"interrupts", move.interrupts}};
}

ApiJson node_loads_json(const container::State& state, const std::vector<RebalanceMove>& moves) {
  std::map<core::NodeId, std::size_t> before;
  for (const auto& [key, row] : state.instances) {
    if (!is_completed(row)) before[row.node] += 1;
  }
  std::map<core::NodeId, std::size_t> after = before;
  for (const RebalanceMove& move : moves) {
    after[move.from] -= 1 + move.with.size();
    after[move.to] += 1 + move.with.size();
  }
  ApiJson nodes = ApiJson::array();
  for (const auto& [id, row] : state.nodes) {
    nodes.push_back(ApiJson{{"name", row.name}, {"before", before[id]}, {"after", after[id]}});
  }
  return nodes;
}

tl::unexpected<core::Error> malformed_moves() {
  return core::fail(core::Errc::invalid,
                    fmt::format("'moves' must be a list of 1 to {} moves, each as GET "
                                "/v1/rebalance returned it",
                                container::kMaxRebalanceMoves));
}

core::Result<container::Words> move_list_in(const ApiJson& move, const char* name) {
  const auto list = move.find(name);
  if (list == move.end() || !is_text_list(*list)) return malformed_moves();
  return list->get<container::Words>();
}

core::Result<core::NodeId> move_node_in(const container::State& state, const ApiJson& move,
                                        const char* field) {
  TRY(const auto name, text_in(move, field));
  if (!name) return malformed_moves();
  if (const auto id = find_node_id(state, *name)) return *id;
  return core::fail(core::Errc::conflict,
                    fmt::format("the plan is stale: node '{}' does not exist", *name));
}

core::Result<RebalanceMove> read_planned_move(const container::State& state, const ApiJson& json) {
  if (!json.is_object()) return malformed_moves();
  TRY(const auto id, text_in(json, "instance"));
  const auto key = container::parse_instance_key(id.value_or(""));
  const auto epoch = json.find("epoch");
  if (!key || epoch == json.end() || !epoch->is_number_unsigned()) return malformed_moves();
  RebalanceMove move{.instance = *key, .epoch = epoch->get<std::uint64_t>()};
  TRY(move.from, move_node_in(state, json, "from"));
  TRY(move.to, move_node_in(state, json, "to"));
  TRY(move.interrupts, move_list_in(json, "interrupts"));
  TRY(const container::Words others, move_list_in(json, "with"));
  for (const std::string& other : others) {
    const auto other_key = container::parse_instance_key(other);
    if (!other_key) return malformed_moves();
    move.with.push_back(*other_key);
  }
  return move;
}

/// The first of the request's `moves`, provided that none of them is stale.
core::Result<RebalanceMove> next_rebalance_move(const container::State& state,
                                                const ApiJson& asked) {
  TRY_VOID(check_names(asked, {"moves"}));
  const auto list = asked.find("moves");
  if (list == asked.end() || !list->is_array() || list->empty() ||
      list->size() > container::kMaxRebalanceMoves) {
    return malformed_moves();
  }
  std::vector<RebalanceMove> moves;
  for (const ApiJson& json : *list) {
    TRY(RebalanceMove move, read_planned_move(state, json));
    moves.push_back(std::move(move));
  }
  TRY_VOID(check_rebalance(state, moves));
  return moves.front();
}

}  // namespace

ApiJson rebalance_json(const container::State& state) {
  const container::RebalancePlan plan = container::plan_rebalance(state);
  ApiJson moves = ApiJson::array();
  for (const RebalanceMove& move : plan.moves) moves.push_back(planned_move_json(state, move));
  ApiJson pinned = ApiJson::array();
  for (const auto& [key, why] : plan.pinned) {
    pinned.push_back(ApiJson{{"instance", text_of(key)}, {"why", why}});
  }
  return ApiJson{{"moves", std::move(moves)},
                 {"truncated", plan.is_truncated},
                 {"nodes", node_loads_json(state, plan.moves)},
                 {"pinned", std::move(pinned)}};
}

ApiTask start_rebalance_move(ApiCall& call) {
  const container::StatePtr seen = call.service.view();
  const auto choose = [&] { return next_rebalance_move(*seen, call.body); };
  CO_TRY(const RebalanceMove move, co_await call.compute(choose));
  const container::MoveInstance command{.instance = move.instance,
                                        .epoch = move.epoch,
                                        .to = move.to,
                                        .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "instance " + text_of(move.instance)));
  const container::StatePtr view = call.service.view();
  co_return ApiJson{{"started", planned_move_json(*view, move)},
                    {"applied_index", core::raw(view->applied)}};
}

}  // namespace drivers
