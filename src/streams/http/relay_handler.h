#pragma once

#include "base/ports/http.h"
#include "streams/ports/http_relay.h"

namespace drivers {

/// `--routing proxy`: what `own` answers with a redirect to another node is fetched from there
/// (rule P21). A request that a node relayed is never relayed again: two nodes that each take the
/// other for the owner, for a moment, do not send it back and forth.
class RelayHandler final : public ports::HttpHandler {
 public:
  /// Marks a request that a node relayed.
  static constexpr std::string_view kMark = "Clouduler-Relayed";

  RelayHandler(ports::HttpHandler& own, ports::HttpRelay& relay) : own_(own), relay_(relay) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

 private:
  ports::HttpHandler& own_;
  ports::HttpRelay& relay_;
};

}  // namespace drivers
