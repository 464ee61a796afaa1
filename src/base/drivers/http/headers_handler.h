#pragma once

#include <string_view>

#include "base/ports/http.h"

namespace drivers {

/// Sees to it that every answer of what is behind it has certain headers, whoever made it.
class HeadersHandler final : public ports::HttpHandler {
 public:
  /// `lines`: whole header lines, which outlive this. An answer that has a header of that name
  /// keeps its own.
  HeadersHandler(ports::HttpHandler& next, std::string_view lines) : next_(next), lines_(lines) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

 private:
  ports::HttpHandler& next_;
  const std::string_view lines_;
};

}  // namespace drivers
