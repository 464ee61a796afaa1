#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "containers/ports/webhook_client.h"
#include "sim/base/world.h"

namespace sim {

/// HTTP servers outside the cluster, which every machine reaches.
class SimWebhookReceivers final : public ports::WebhookClient {
 public:
  explicit SimWebhookReceivers(SimWorld& world) : world_(world) {}

  struct Arrival {
    core::Time at;
    ports::WebhookRequest request;
  };
  struct Receiver {
    ports::WebhookResponse response{.status = 200};
    core::Time responds_after = std::chrono::milliseconds(20);
    std::vector<Arrival> arrivals = {};
  };
  std::map<std::string, Receiver> at;  // By URL. Any other URL refuses the connection.

  ports::Task<core::Result<ports::WebhookResponse>> send(ports::WebhookRequest request) override {
    co_await world_.pass(std::chrono::milliseconds(20));
    const auto found = at.find(request.url);
    if (found == at.end()) co_return core::fail(core::Errc::unavailable, "connection refused");
    found->second.arrivals.push_back({world_.now(), request});
    const ports::WebhookResponse response = found->second.response;
    const core::Time delay = found->second.responds_after;
    co_await world_.pass(std::min(delay, request.timeout));
    if (delay >= request.timeout) co_return core::fail(core::Errc::unknown, "timeout");
    co_return response;
  }

 private:
  SimWorld& world_;
};

}  // namespace sim
