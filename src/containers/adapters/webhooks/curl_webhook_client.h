#pragma once

#include <optional>

#include "base/adapters/curl/curl_client.h"
#include "containers/ports/webhook_client.h"

namespace adapters {

/// Uses the proxy variables of the environment. Call it from one thread.
class CurlWebhookClient final : public ports::WebhookClient {
 public:
  ports::Task<core::Result<ports::WebhookResponse>> send(ports::WebhookRequest request) override;

 private:
  std::optional<CurlPool> pool_;  // Its thread starts with the first request.
};

}  // namespace adapters
