#pragma once

#include "base/ports/http.h"

namespace drivers {

/// Keeps web pages from elsewhere out of what is behind it, whatever they ask for: stranger_in().
class StrangerHandler final : public ports::HttpHandler {
 public:
  /// `is_loopback`: whoever comes is on this machine.
  StrangerHandler(ports::HttpHandler& next, bool is_loopback)
      : next_(next), is_loopback_(is_loopback) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

 private:
  ports::HttpHandler& next_;
  const bool is_loopback_;
};

}  // namespace drivers
