#include <fmt/format.h>

#include <cmath>
#include <limits>
#include <string>

#include "streams/http/routes/admin_sections.h"
#include "streams/model/balance/node_status.h"
#include "streams/node/balance/balance_control.h"
#include "streams/node/node.h"
#include "streams/node/stream_tokens.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxMovesShown = 100;
constexpr std::size_t kMaxBalanceBody = 8'192;  // Fits the longest stream name, escaped.

AdminJson node_loads_json(const stream::Census& census) {
  const std::vector<stream::Share> shares = stream::shares_of(census);
  AdminJson nodes = AdminJson::array();
  for (std::size_t i = 0; i < shares.size(); ++i) {
    const stream::NodeLoad& load = census.nodes[i];
    nodes.push_back({{"node", core::raw(load.node)},
                     {"mode", stream::name_of(load.mode)},
                     {"live", load.is_live},
                     {"slots", load.slots},
                     {"streams", load.streams},
                     {"pinned", load.pinned},
                     {"share_streams", std::round(shares[i].streams * 10) / 10},
                     {"bytes_per_s", load.bytes_per_s},
                     {"share_bytes_per_s", std::llround(shares[i].bytes_per_s)}});
  }
  return nodes;
}

/// Only administrators may list access tokens.
std::string shown_stream_name(const stream::StreamRow& row) {
  return row.name.starts_with(kTokenStreams) ? fmt::format("{}*", kTokenStreams) : row.name;
}

AdminJson balance_json(const BalanceStatus& status) {
  const stream::View& view = *status.view;
  AdminJson moves = AdminJson::array();
  for (const stream::StreamMove& move : status.plan.moves) {
    if (moves.size() == kMaxMovesShown) break;
    moves.push_back({{"stream", shown_stream_name(*view.find(move.stream))},
                     {"from", core::raw(move.from)},
                     {"to", core::raw(move.to)}});
  }
  AdminJson pins = AdminJson::array();
  for (const core::StreamId id : status.census.pins) {
    const stream::StreamRow& row = *view.find(id);
    pins.push_back({{"stream", shown_stream_name(row)}, {"node", core::raw(*row.pinned_to)}});
  }
  return {{"auto", view.balance.is_automatic},
          {"balanced", status.is_balanced},
          {"available", stream::supports_balancing(view)},
          {"nodes", node_loads_json(status.census)},
          {"moves", std::move(moves)},
          {"total_moves", status.plan.total_moves},
          {"pending_transfers", view.transfers.size()},
          {"pins", std::move(pins)},
          {"warnings", status.warnings}};
}

BalanceControl balance_control(Node& node) {
  const Failover* failover = node.failover();
  return {*node.engine(), failover == nullptr ? nullptr : &failover->clock()};
}

JsonTask get_balance(AdminParts& parts, JsonRequest& /*request*/) {
  BalanceControl control = balance_control(*parts.node);
  const BalanceStatus status = co_await control.status();
  co_return balance_json(status);
}

JsonTask post_automatic(AdminParts& parts, JsonRequest& request) {
  BalanceControl control = balance_control(*parts.node);
  if (!request.body["auto"].is_boolean())
    co_return body_must_be(R"({"auto":true} or {"auto":false})");
  const bool is_automatic = request.body["auto"].get<bool>();
  CO_TRY_VOID(co_await control.set_automatic(is_automatic));
  AdminJson reply{{"done", true}, {"auto", is_automatic}};
  co_return reply;
}

JsonTask post_step(AdminParts& parts, JsonRequest& /*request*/) {
  BalanceControl control = balance_control(*parts.node);
  CO_TRY(const BalanceStep step, co_await control.step(stream::BalanceScope::all));
  AdminJson reply{{"started", step.started},
                  {"remaining", step.remaining},
                  {"pending", step.pending},
                  {"waiting_for", step.waiting_for}};
  co_return reply;
}

template <stream::NodeMode kMode>
JsonTask post_mode(AdminParts& parts, JsonRequest& request) {
  BalanceControl control = balance_control(*parts.node);
  const AdminJson& id = request.body["node"];
  if (!id.is_number_unsigned() ||
      id.get<std::uint64_t>() > std::numeric_limits<std::uint32_t>::max()) {
    co_return body_must_be(R"({"node":ID}, where ID is a number from 0 to 4294967295)");
  }
  const auto node = static_cast<core::NodeId>(id.get<std::uint32_t>());
  CO_TRY_VOID(co_await control.set_mode(node, kMode));
  AdminJson reply{{"done", true}, {"node", core::raw(node)}, {"mode", stream::name_of(kMode)}};
  co_return reply;
}

JsonTask post_unpin(AdminParts& parts, JsonRequest& request) {
  BalanceControl control = balance_control(*parts.node);
  if (!request.body["stream"].is_string()) co_return body_must_be(R"({"stream":NAME})");
  std::string name = bare_stream_name(request.body["stream"].get<std::string>());
  CO_TRY(const bool was_pinned, co_await control.unpin(std::move(name)));
  AdminJson reply{{"done", true}, {"was_pinned", was_pinned}};
  co_return reply;
}

}  // namespace

AdminSection balance_section() {
  using enum stream::NodeMode;
  const http::RouteDetails mode{.request = "{node:0..4294967295}",
                                .response = "{done:bool, node:int, mode:str}"};
  // clang-format off
  return {"Balance", {
    {http::kRead, "/admin/balance", http::kViewer, http::kNoBody, get_balance,
     "Returns each node's load, and the first 100 planned moves and pins.",
     {.response = R"({auto:bool, balanced:bool, available:bool, nodes:[{node:int, mode:str,
        live:bool, slots:int, streams:int, pinned:int, share_streams:num, bytes_per_s:int,
        share_bytes_per_s:int}], moves:[{stream:str, from:int, to:int}], total_moves:int,
        pending_transfers:int, pins:[{stream:str, node:int}], warnings:[str]})"}},
    {http::kPost, "/admin/balance", http::kOperator, kMaxBalanceBody, post_automatic,
     "Turns automatic balancing on or off.",
     {.request = "{auto:bool}", .response = "{done:bool, auto:bool}"}},
    {http::kPost, "/admin/balance/step", http::kOperator, kMaxBalanceBody, post_step,
     "Waits up to two seconds for earlier transfers, then starts at most 256. Repeat it until "
     "`started`, `remaining` and `pending` are all 0.",
     {.request = "{}", .response = "{started:int, remaining:int, pending:int, waiting_for:str}"}},
    {http::kPost, "/admin/balance/drain", http::kOperator, kMaxBalanceBody, post_mode<draining>,
     "Starts draining a node. Poll `/admin/nodes` for the progress. Returns 409 for the last "
     "active node.", mode},
    {http::kPost, "/admin/balance/undrain", http::kOperator, kMaxBalanceBody, post_mode<active>,
     "Makes a node active again.", mode},
    {http::kPost, "/admin/balance/remove", http::kOperator, kMaxBalanceBody, post_mode<removed>,
     "Removes a node. Returns 409 if the node is live, is not recovered or owns streams.", mode},
    {http::kPost, "/admin/balance/unpin", http::kOperator, kMaxBalanceBody, post_unpin,
     "Lets balancing move a pinned stream again.",
     {.request = "{stream:str}", .response = "{done:bool, was_pinned:bool}"}},
  }};
  // clang-format on
}

}  // namespace drivers
