#include "base/drivers/http/headers_handler.h"

#include <utility>

#include "base/drivers/http/passing_exchange.h"

namespace drivers {
namespace {

class CompletingExchange final : public PassingExchange {
 public:
  CompletingExchange(ports::HttpExchange& under, std::string_view lines)
      : PassingExchange(under), lines_(lines) {}

  void respond(ports::HttpResponse response) override {
    complete(response.headers);
    PassingExchange::respond(std::move(response));
  }
  void begin(ports::HttpResponse head) override {
    complete(head.headers);
    PassingExchange::begin(std::move(head));
  }

 private:
  void complete(core::HttpHeaderText& headers) const {
    std::string_view rest = lines_;
    while (!rest.empty()) {
      const std::size_t end = rest.find("\r\n") + 2;
      const std::string_view line = rest.substr(0, end);
      if (headers.value_of(line.substr(0, line.find(':'))).empty()) headers.add_lines(line);
      rest.remove_prefix(end);
    }
  }

  const std::string_view lines_;
};

}  // namespace

ports::Task<void> HeadersHandler::handle(ports::HttpExchange& exchange) {
  CompletingExchange completing(exchange, lines_);
  co_await next_.handle(completing);
}

ports::Task<bool> HeadersHandler::refuse(ports::HttpExchange& exchange) {
  CompletingExchange completing(exchange, lines_);
  co_return co_await next_.refuse(completing);
}

}  // namespace drivers
