#include "streams/kafka/groups/group_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/core/encoding/number.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/http/json_reply.h"
#include "streams/model/balance/node_status.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

using Json = nlohmann::ordered_json;

// More than anybody reads; the rest is left out, and said to be.
constexpr std::size_t kMostPositions = 10'000;

Json json_of(const GroupStanding& group) {
  Json positions = Json::array();
  for (const GroupStanding::Position& one : group.positions) {
    positions.push_back(Json{{"topic", one.topic},
                             {"partition", one.partition},
                             {"committed", one.committed},
                             {"end", one.end},
                             {"lag", one.end - std::min(one.end, one.committed)}});
  }
  return Json{{"name", group.name},
              {"state", group.state},
              {"members", group.members},
              {"positions", std::move(positions)}};
}

}  // namespace

ports::Task<void> GroupHandler::handle(ports::HttpExchange& exchange) {
  // Every append and read passes through here, so they get no coroutine frame of this handler.
  if (http::split_target(exchange.request().target).path != kPath) return next_.handle(exchange);
  return handle_own(exchange);
}

ports::Task<void> GroupHandler::handle_own(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  const bool is_read =
      request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
  if (!is_read) co_return exchange.respond(durable::answer_method("GET, HEAD"));
  auto answering = answer(std::string(target.query));
  auto response = co_await ports::run_on(logic_, std::move(answering));
  exchange.respond(std::move(response));
}

/// On the logic thread.
ports::Task<core::HttpResponse> GroupHandler::answer(std::string query) {
  const auto parsed = http::Query::parse(query);
  const std::string asked = parsed ? parsed->first("node") : "?";
  const auto node = core::parse_number<std::uint32_t>(asked);
  if (!asked.empty() && !node) {
    co_return error_reply(400, "invalid",
                          fmt::format("invalid node ID '{}': expected a number", asked));
  }
  if (node && core::NodeId{*node} != engine_.context().life.node) {
    const stream::ViewPtr view = engine_.context().view();
    const auto row = view->nodes.rows.find(core::NodeId{*node});
    if (!stream::is_member(*view, core::NodeId{*node})) {
      co_return error_reply(404, "not_found", fmt::format("there is no node {}", *node));
    }
    co_return durable::answer_elsewhere(row->second.address, kPath);
  }
  const auto standings = co_await groups_.standings(kMostPositions);
  if (!standings) co_return error_reply(503, "unavailable", standings.error().context);
  Json list = Json::array();
  std::size_t positions = 0;
  for (const GroupStanding& group : *standings) {
    positions += group.positions.size();
    list.push_back(json_of(group));
  }
  co_return json_reply(200,
                       Json{{"groups", std::move(list)}, {"is_all", positions < kMostPositions}});
}

}  // namespace drivers
