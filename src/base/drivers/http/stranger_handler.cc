#include "base/drivers/http/stranger_handler.h"

#include <string>

#include "base/drivers/http/json_answer.h"
#include "base/drivers/http/stranger.h"

namespace drivers {

ports::Task<void> StrangerHandler::handle(ports::HttpExchange& exchange) {
  const std::string why = stranger_in(exchange.request(), is_loopback_);
  if (!why.empty()) co_return exchange.respond(error_answer(403, "forbidden", why));
  co_await next_.handle(exchange);
}

}  // namespace drivers
