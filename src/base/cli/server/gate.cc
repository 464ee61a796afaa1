#include "base/cli/server/gate.h"

#include "base/drivers/http/patient_exchange.h"

namespace app {

ports::Task<void> Gate::handle(ports::HttpExchange& exchange) {
  ports::HttpHandler* const handler = handler_.load(std::memory_order_acquire);
  if (drivers::is_event_source(exchange.request())) {
    drivers::PatientExchange patient(exchange, common_headers_);
    if (handler == nullptr) co_return patient.respond(closed_());
    co_return co_await handler->handle(patient);
  }
  if (handler == nullptr) co_return exchange.respond(closed_());
  co_await handler->handle(exchange);
}

ports::Task<bool> Gate::refuse(ports::HttpExchange& exchange) {
  if (ports::HttpHandler* handler = handler_.load(std::memory_order_acquire)) {
    co_return co_await handler->refuse(exchange);
  }
  exchange.respond(closed_());
  co_return true;
}

}  // namespace app
