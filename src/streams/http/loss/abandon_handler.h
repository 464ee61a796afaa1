#pragma once

#include <string_view>

#include "base/ports/http.h"

namespace drivers {

struct EngineContext;

/// Serves `admin abandon-objects`, and passes other requests to `next`.
class AbandonHandler final : public ports::HttpHandler {
 public:
  static constexpr std::string_view kPath = "/admin/abandon-objects";

  AbandonHandler(ports::HttpHandler& next, const EngineContext& context)
      : next_(next), context_(context) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

 private:
  ports::HttpHandler& next_;
  const EngineContext& context_;
};

}  // namespace drivers
