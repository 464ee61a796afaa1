#include "streams/http/relay_handler.h"

#include <optional>
#include <string>
#include <utility>

#include "base/drivers/http/passing_exchange.h"
#include "base/http/target.h"

namespace drivers {
namespace {

/// The exchange as `own` sees it. A redirect is kept back.
class WatchedExchange final : public PassingExchange {
 public:
  using PassingExchange::PassingExchange;

  void respond(ports::HttpResponse response) override {
    location_.reset();
    if (response.status == 307) location_.emplace(response.headers.value_of("Location"));
    if (!location_) PassingExchange::respond(std::move(response));
  }

  const std::optional<std::string>& location() const { return location_; }

 private:
  std::optional<std::string> location_;
};

/// Whether the answer may wait for news of the stream.
bool is_live(const core::HttpRequest& request) {
  if (request.method != core::HttpMethod::get) return false;
  const auto query = http::Query::parse(http::split_target(request.target).query);
  return query && !query->first("live").empty();
}

}  // namespace

ports::Task<void> RelayHandler::handle(ports::HttpExchange& exchange) {
  if (exchange.request().fields.has(kMark)) co_return co_await own_.handle(exchange);
  WatchedExchange watched(exchange);
  co_await own_.handle(watched);
  if (!watched.location()) co_return;
  std::string url = *watched.location();
  const bool waits = is_live(exchange.request());
  co_await relay_.relay(exchange, std::move(url), waits);
}

/// What another node is to judge needs the body that goes there.
ports::Task<bool> RelayHandler::refuse(ports::HttpExchange& exchange) {
  if (exchange.request().fields.has(kMark)) co_return co_await own_.refuse(exchange);
  WatchedExchange watched(exchange);
  const bool refused = co_await own_.refuse(watched);
  co_return refused && !watched.location();
}

}  // namespace drivers
