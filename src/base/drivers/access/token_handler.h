#pragma once

#include <string>
#include <utility>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "base/ports/http.h"

namespace drivers {

/// Lists tokens, makes them, and takes them back, at a path of its own, such as `/admin/tokens`.
/// Everything else is `next`'s. Who makes a token sends what it is known by, never its secret.
class TokenHandler final : public ports::HttpHandler {
 public:
  TokenHandler(std::string path, ports::HttpHandler& next, TokenKeeper& keeper,
               const TokenBook& book, ports::asio::any_io_executor logic)
      : path_(std::move(path)),
        next_(next),
        keeper_(keeper),
        book_(book),
        logic_(std::move(logic)) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override {
    return next_.refuse(exchange);
  }

 private:
  core::HttpResponse list() const;
  ports::Task<core::HttpResponse> change(core::HttpMethod method, std::string path,
                                         std::string body);

  const std::string path_;
  ports::HttpHandler& next_;
  TokenKeeper& keeper_;
  const TokenBook& book_;
  ports::asio::any_io_executor logic_;
};

}  // namespace drivers
