#include "containers/service/api/api_handler.h"

#include <utility>

#include "base/core/encoding/percent.h"
#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"
#include "containers/service/access_tokens.h"
#include "containers/service/api/api_routes.h"

namespace drivers {
namespace {

core::HttpResponse with_diagnostics(JsonResult result, ApiJson diagnostics) {
  const unsigned status = result ? 200 : http::status_of(result.error().code, {}).status;
  ApiJson json = result ? std::move(*result)
                        : ApiJson{{"error", name_of(result.error().code)},
                                  {"message", result.error().context}};
  json["diagnostics"] = std::move(diagnostics);
  return json_answer(status, json);
}

}  // namespace

ContainerApi::ContainerApi(ContainerService& service, ports::Timers& timers,
                           ports::asio::any_io_executor logic, const TokenBook& tokens,
                           ContainerApiOptions options)
    : token_keeper(std::make_unique<AccessKeeper>(service, timers)),
      token_book(&tokens),
      service_(service),
      timers_(timers),
      logic_(std::move(logic)),
      options_(std::move(options)) {
  if (!options_.worker) options_.worker = logic_;
}

ports::Task<void> ContainerApi::handle(ports::HttpExchange& exchange) {
  return container_router().dispatch(*this, logic_, exchange);
}

ApiCall ContainerApi::call_of(const RouteCall& route) const {
  // No row matches a path that does not decode.
  return {.service = service_,
          .exchange = route.exchange,
          .timers = timers_,
          .logic = logic_,
          .options = options_,
          .max_body_bytes = route_body_limit(route.match.route),
          .name = core::percent_decode(route.match.parameters[0]).value_or(""),
          .query = std::string(route.target.query)};
}

ports::Task<void> ContainerApi::serve(RouteCall route, Read handler) {
  const ApiCall call = call_of(route);
  const ApiMoment now = co_await call.moment();
  route.respond(handler(now, call));
}

ports::Task<void> ContainerApi::serve(RouteCall route, Operation handler) {
  ApiCall call = call_of(route);
  if (route.match.route->max_body_bytes != http::kNoBody) {
    if (const auto body = call.read_object(); !body) co_return route.fail(body.error());
  }
  const JsonResult result = co_await ports::run_on(logic_, handler(call));
  route.respond(result);
}

ports::Task<void> ContainerApi::serve(RouteCall route, Parser handler) {
  ApiCall call = call_of(route);
  auto task = handler(call);
  if (!task) co_return route.fail(task.error());
  JsonResult result = co_await ports::run_on(logic_, std::move(*task));
  if (call.diagnostics.empty()) co_return route.respond(result);
  route.exchange.respond(with_diagnostics(std::move(result), std::move(call.diagnostics)));
}

ports::Task<void> ContainerApi::serve(RouteCall route, Responder handler) {
  ApiCall call = call_of(route);
  co_await handler(call);
}

}  // namespace drivers
