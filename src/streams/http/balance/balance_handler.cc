#include "streams/http/balance/balance_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/json/json_reader.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/http/json_reply.h"
#include "streams/model/balance/node_status.h"
#include "streams/node/balance/balance_control.h"
#include "streams/node/node.h"
#include "streams/node/stream_tokens.h"

namespace drivers {
namespace {

using BalanceJson = nlohmann::ordered_json;
using BalanceReply = ports::Task<core::Result<BalanceJson>>;

constexpr std::string_view kBalancePath = "/admin/balance";
constexpr std::size_t kMaxMovesShown = 100;
constexpr std::size_t kMaxBalanceBody = 8'192;  // Fits the longest stream name, escaped.

BalanceJson node_loads_json(const stream::Census& census) {
  const std::vector<stream::Share> shares = stream::shares_of(census);
  BalanceJson nodes = BalanceJson::array();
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

BalanceJson balance_json(const BalanceStatus& status) {
  const stream::View& view = *status.view;
  BalanceJson moves = BalanceJson::array();
  for (const stream::StreamMove& move : status.plan.moves) {
    if (moves.size() == kMaxMovesShown) break;
    moves.push_back({{"stream", shown_stream_name(*view.find(move.stream))},
                     {"from", core::raw(move.from)},
                     {"to", core::raw(move.to)}});
  }
  BalanceJson pins = BalanceJson::array();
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

tl::unexpected<core::Error> body_must_be(std::string_view form) {
  return core::fail(core::Errc::invalid, fmt::format("the body must be {}", form));
}

BalanceReply get_balance(BalanceControl control) {
  const BalanceStatus status = co_await control.status();
  co_return balance_json(status);
}

BalanceReply post_automatic(BalanceControl control, BalanceJson body) {
  if (!body["auto"].is_boolean()) co_return body_must_be(R"({"auto":true} or {"auto":false})");
  const bool is_automatic = body["auto"].get<bool>();
  CO_TRY_VOID(co_await control.set_automatic(is_automatic));
  BalanceJson reply{{"done", true}, {"auto", is_automatic}};
  co_return reply;
}

BalanceReply post_step(BalanceControl control, BalanceJson /*body*/) {
  CO_TRY(const BalanceStep step, co_await control.step(stream::BalanceScope::all));
  BalanceJson reply{{"started", step.started},
                    {"remaining", step.remaining},
                    {"pending", step.pending},
                    {"waiting_for", step.waiting_for}};
  co_return reply;
}

template <stream::NodeMode kMode>
BalanceReply post_mode(BalanceControl control, BalanceJson body) {
  const BalanceJson& id = body["node"];
  if (!id.is_number_unsigned() ||
      id.get<std::uint64_t>() > std::numeric_limits<std::uint32_t>::max()) {
    co_return body_must_be(R"({"node":ID}, where ID is a number from 0 to 4294967295)");
  }
  const auto node = static_cast<core::NodeId>(id.get<std::uint32_t>());
  CO_TRY_VOID(co_await control.set_mode(node, kMode));
  BalanceJson reply{{"done", true}, {"node", core::raw(node)}, {"mode", stream::name_of(kMode)}};
  co_return reply;
}

BalanceReply post_unpin(BalanceControl control, BalanceJson body) {
  if (!body["stream"].is_string()) co_return body_must_be(R"({"stream":NAME})");
  std::string name = body["stream"].get<std::string>();
  name.erase(0, name.find_first_not_of('/'));
  CO_TRY(const bool was_pinned, co_await control.unpin(std::move(name)));
  BalanceJson reply{{"done", true}, {"was_pinned", was_pinned}};
  co_return reply;
}

struct BalanceRoute {
  std::string_view suffix;
  BalanceReply (*post)(BalanceControl, BalanceJson);
};

constexpr std::array kBalanceRoutes{
    BalanceRoute{"", post_automatic},
    BalanceRoute{"/step", post_step},
    BalanceRoute{"/drain", post_mode<stream::NodeMode::draining>},
    BalanceRoute{"/undrain", post_mode<stream::NodeMode::active>},
    BalanceRoute{"/remove", post_mode<stream::NodeMode::removed>},
    BalanceRoute{"/unpin", post_unpin},
};

const BalanceRoute* find_balance_route(std::string_view path) {
  if (!path.starts_with(kBalancePath)) return nullptr;
  path.remove_prefix(kBalancePath.size());
  const auto* found = std::ranges::find(kBalanceRoutes, path, &BalanceRoute::suffix);
  return found == kBalanceRoutes.end() ? nullptr : found;
}

core::HttpResponse balance_error(const core::Error& error) {
  unsigned status = 503;
  if (error.code == core::Errc::invalid) status = 400;
  if (error.code == core::Errc::not_found) status = 404;
  if (error.code == core::Errc::conflict) status = 409;
  return error_reply(status, core::name_of(error.code), error.context);
}

/// Runs on the logic thread. A null `body` stands for a GET.
ports::Task<core::HttpResponse> serve_balance(Node& node, BalanceRoute route, BalanceJson body) {
  const Failover* failover = node.failover();
  const BalanceControl control(node.engine()->context(),
                               failover == nullptr ? nullptr : &failover->clock());
  BalanceReply serving =
      body.is_null() ? get_balance(control) : route.post(control, std::move(body));
  const core::Result<BalanceJson> reply = co_await std::move(serving);
  if (!reply) co_return balance_error(reply.error());
  co_return json_reply(200, *reply);
}

}  // namespace

ports::Task<void> BalanceHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const std::string_view path = http::split_target(request.target).path;
  const BalanceRoute* route = find_balance_route(path);
  if (route == nullptr) co_return co_await next_.handle(exchange);

  const bool is_read =
      request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
  BalanceJson body;
  if (request.method == core::HttpMethod::post) {
    auto parsed = core::read_json_body(request.body, kMaxBalanceBody);
    if (!parsed) co_return exchange.respond(error_reply(400, "invalid", parsed.error().context));
    body = std::move(*parsed);
  } else if (!is_read || !route->suffix.empty()) {
    const std::string_view allowed = route->suffix.empty() ? "GET, HEAD, POST" : "POST";
    core::HttpResponse response = error_reply(
        405, "method_not_allowed", fmt::format("{} allows only these methods: {}", path, allowed));
    response.headers.add("Allow", allowed);
    co_return exchange.respond(std::move(response));
  }
  auto serving = serve_balance(node_, *route, std::move(body));
  auto response = co_await ports::run_on(logic_, std::move(serving));
  exchange.respond(std::move(response));
}

}  // namespace drivers
