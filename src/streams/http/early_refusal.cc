#include <optional>
#include <utility>

#include "base/http/target.h"
#include "streams/http/legacy_name.h"
#include "streams/http/stream_handler.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/append.h"
#include "streams/protocol/http/create.h"
#include "streams/protocol/http/stored_name.h"

namespace drivers {

// What can be said of a request before its body is here. All of it is said again once it is: what
// holds now may not hold then.

ports::Task<bool> StreamHandler::refuse(ports::HttpExchange& exchange) {
  ServeThread& thread = *threads_[exchange.thread()];
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  auto name = name_in(request.method, target);
  std::optional<Response> refusal;
  if (!name) {
    refusal = std::move(name.error());
  } else if (durable::is_legacy_name(*name)) {
    refusal = co_await refuse_unless_stored(thread, std::move(*name), request.target);
  } else if (request.method == core::HttpMethod::put) {
    const auto create =
        durable::parse_create(std::move(*name), request, clock_.wall_now(), options_.roots);
    if (!create) refusal = durable::answer_refusal(create.error());
  } else if (request.method == core::HttpMethod::post && target.query.empty()) {
    refusal = co_await judge_append(thread, request, std::move(*name));
  }
  if (!refusal) co_return false;
  finish(exchange, request.method, std::move(*refusal));
  co_return true;
}

ports::Task<std::optional<core::HttpResponse>> StreamHandler::judge_append(
    ServeThread& thread, const core::HttpRequest& request, std::string name) {
  const auto head = durable::parse_append_head(name, request, clock_.wall_now());
  if (!head) co_return durable::answer_refusal(head.error());
  const auto facts = co_await thread.on_logic(thread.service().facts(std::move(name)));
  if (!facts) co_return durable::answer_error(facts.error(), request.target);
  const auto reply = durable::judge_append_head(*head, *facts);
  if (!reply) co_return std::nullopt;
  co_return durable::answer_append(durable::AppendEcho(), *reply);
}

}  // namespace drivers
