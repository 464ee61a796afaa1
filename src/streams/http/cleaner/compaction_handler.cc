#include "streams/http/cleaner/compaction_handler.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/http/cleaner/compaction_control.h"
#include "streams/http/cleaner/compaction_status.h"
#include "streams/http/json_reply.h"
#include "streams/model/balance/node_status.h"
#include "streams/protocol/http/answer.h"

namespace drivers {
namespace {

using RouteJson = nlohmann::ordered_json;

constexpr std::string_view kCompactionPath = "/admin/compaction";
constexpr std::string_view kEnablePath = "/admin/compaction/enable";
constexpr std::string_view kRunPath = "/admin/compaction/run";
constexpr std::size_t kMaxCompactionBody = 2'048;  // Fits the longest topic name, escaped.

bool is_get_or_head(const core::HttpRequest& request) {
  return request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
}

core::HttpResponse wrong_method(std::string_view path, std::string_view allowed) {
  core::HttpResponse response = error_reply(
      405, "method_not_allowed", fmt::format("{} allows only these methods: {}", path, allowed));
  response.headers.add("Allow", allowed);
  return response;
}

ports::Task<core::HttpResponse> response_to(CompactionReply pending) {
  const core::Result<RouteJson> reply = co_await std::move(pending);
  if (reply) co_return json_reply(200, *reply);
  const core::Error& error = reply.error();
  unsigned status = 503;
  if (error.code == core::Errc::invalid) status = 400;
  if (error.code == core::Errc::not_found) status = 404;
  if (error.code == core::Errc::conflict) status = 409;
  co_return error_reply(status, core::name_of(error.code), error.context);
}

ports::Task<void> respond_from_logic(ports::HttpExchange& exchange, const EngineContext& context,
                                     ports::Task<core::HttpResponse> serving) {
  auto response = co_await ports::run_on(context.ports.executor, std::move(serving));
  exchange.respond(std::move(response));
}

CompactionReply get_compaction(const EngineContext& context, std::string text) {
  const auto query = http::Query::parse(text);
  if (!query) co_return core::fail(core::Errc::invalid, query.error().text);
  const auto topic = query->single("topic");
  if (!topic) co_return core::fail(core::Errc::invalid, topic.error().text);
  if (*topic) co_return co_await topic_compaction_status(context, **topic);
  const auto page = durable::parse_list(text);
  if (!page) co_return core::fail(core::Errc::invalid, page.error().text);
  co_return co_await list_compacted_topics(context, *page);
}

std::optional<std::string> topic_in_body(const RouteJson& body) {
  const auto topic = body.find("topic");
  if (topic == body.end() || !topic->is_string()) return std::nullopt;
  return topic->get<std::string>();
}

CompactionReply post_enable(const EngineContext& context, RouteJson body) {
  const std::optional<std::string> topic = topic_in_body(body);
  if (!topic && body["all"] != true) {
    co_return core::fail(core::Errc::invalid, R"(the body must be {"topic":NAME} or {"all":true})");
  }
  CO_TRY_VOID(co_await enable_compaction(context, topic));
  RouteJson reply{{"done", true}};
  co_return reply;
}

CompactionReply post_run(const EngineContext& context, RouteJson body) {
  const std::optional<std::string> topic = topic_in_body(body);
  if (!topic) co_return core::fail(core::Errc::invalid, R"(the body must be {"topic":NAME})");
  CO_TRY(const std::uint64_t index, co_await request_compaction(context, *topic));
  RouteJson reply{{"request_index", index}};
  co_return reply;
}

ports::Task<core::HttpResponse> get_from_owner(const EngineContext& context, std::string text) {
  const auto query = http::Query::parse(text);
  if (!query) co_return error_reply(400, "invalid", query.error().text);
  const std::string asked = query->first("node");
  const auto number = core::parse_number<std::uint32_t>(asked);
  if (!number) {
    co_return error_reply(400, "invalid",
                          fmt::format("invalid node ID '{}': expected a number", asked));
  }
  const core::NodeId node{*number};
  if (node == context.life.node) {
    auto status = owner_compaction_status(context, query->first("topic"));
    co_return co_await response_to(std::move(status));
  }
  const stream::ViewPtr view = context.view();
  if (!stream::is_member(*view, node)) {
    co_return error_reply(404, "not_found", fmt::format("there is no node {}", *number));
  }
  // Without `node`, a misconfigured address would return the details of the wrong node.
  const std::string target = fmt::format("{}?{}", CompactionOwnerHandler::kPath, text);
  co_return durable::answer_elsewhere(view->nodes.find(node)->address, target);
}

}  // namespace

ports::Task<void> CompactionHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  CompactionReply reply;
  if (target.path == kCompactionPath) {
    if (!is_get_or_head(request)) {
      co_return exchange.respond(wrong_method(target.path, "GET, HEAD"));
    }
    reply = get_compaction(context_, std::string(target.query));
  } else if (target.path == kEnablePath || target.path == kRunPath) {
    if (request.method != core::HttpMethod::post) {
      co_return exchange.respond(wrong_method(target.path, "POST"));
    }
    const auto post = target.path == kRunPath ? post_run : post_enable;
    auto body = core::read_json_body(request.body, kMaxCompactionBody);
    if (!body) co_return exchange.respond(error_reply(400, "invalid", body.error().context));
    reply = post(context_, body->size() == 1 ? std::move(*body) : RouteJson());
  } else {
    co_return co_await next_.handle(exchange);
  }
  auto serving = response_to(std::move(reply));
  co_await respond_from_logic(exchange, context_, std::move(serving));
}

ports::Task<void> CompactionOwnerHandler::handle(ports::HttpExchange& exchange) {
  // Every append and read passes through here, so they get no coroutine frame of this handler.
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  if (target.path != kPath || !is_get_or_head(request)) return next_.handle(exchange);
  return respond_from_logic(exchange, context_,
                            get_from_owner(context_, std::string(target.query)));
}

}  // namespace drivers
