#include "streams/http/loss/abandon_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/json/json_reader.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/engine/context.h"
#include "streams/http/json_reply.h"
#include "streams/node/loss/abandon_objects.h"
#include "streams/protocol/http/offset_text.h"

namespace drivers {
namespace {

using AbandonJson = nlohmann::ordered_json;

constexpr std::size_t kMaxAbandonBody = 1'024;
// Less than the minute after which the CLI gives up on a response.
constexpr std::uint64_t kMaxAbandonTimeoutMs = 50'000;

core::Result<AbandonObjectsRequest> parse_abandon_request(const core::HttpRequest& http) {
  TRY(const AbandonJson body, core::read_json_body(http.body, kMaxAbandonBody));
  AbandonObjectsRequest request;
  std::uint64_t timeout_ms = kMaxAbandonTimeoutMs;
  for (const auto& [name, value] : body.items()) {
    if (name == "accept_loss" && value.is_boolean()) {
      request.accepts_loss = value.get<bool>();
    } else if (name == "from" && value.is_number_unsigned()) {
      request.from = core::ObjectId{value.get<std::uint64_t>()};
    } else if (name == "timeout_ms" && value.is_number_unsigned()) {
      timeout_ms = std::min(timeout_ms, value.get<std::uint64_t>());
    } else {
      return core::fail(core::Errc::invalid,
                        fmt::format("invalid field '{}': the body takes accept_loss (boolean), "
                                    "from (object ID) and timeout_ms (whole number)",
                                    name));
    }
  }
  request.timeout = std::chrono::milliseconds(timeout_ms);
  return request;
}

AbandonJson abandon_page_json(const AbandonObjectsPage& page) {
  AbandonJson json{{"checked_objects", page.checked},
                   {"objects", AbandonJson::array()},
                   {"ranges", AbandonJson::array()},
                   {"next", page.next ? AbandonJson(raw(*page.next)) : AbandonJson()}};
  for (const DamagedObject& object : page.objects) {
    json["objects"].push_back(AbandonJson{{"name", object.name}, {"reason", object.reason}});
  }
  for (const stream::LostRange& range : page.ranges) {
    json["ranges"].push_back(AbandonJson{{"stream", range.stream},
                                         {"first_offset", range.base},
                                         {"last_offset", range.end - 1},
                                         {"continue_at", durable::offset_text(range.end)}});
  }
  return json;
}

}  // namespace

ports::Task<void> AbandonHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& http = exchange.request();
  if (http::split_target(http.target).path != kPath) co_return co_await next_.handle(exchange);
  if (http.method != core::HttpMethod::post) {
    core::HttpResponse response = error_reply(
        405, "method_not_allowed", fmt::format("{} allows only these methods: POST", kPath));
    response.headers.add("Allow", "POST");
    co_return exchange.respond(std::move(response));
  }
  const auto request = parse_abandon_request(http);
  if (!request) co_return exchange.respond(error_reply(400, "invalid", request.error().context));
  auto checking = abandon_objects(context_, *request);
  const auto page = co_await ports::run_on(context_.ports.executor, std::move(checking));
  if (page) co_return exchange.respond(json_reply(200, abandon_page_json(*page)));
  const core::Error& error = page.error();
  const unsigned status = error.code == core::Errc::conflict ? 409 : 503;
  exchange.respond(error_reply(status, core::name_of(error.code), error.context));
}

}  // namespace drivers
