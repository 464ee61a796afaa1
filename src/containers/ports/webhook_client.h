#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

struct WebhookRequest {
  std::string url;
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string body = {};  // Empty: the request is a GET. Otherwise it is a POST.
  core::Time timeout = std::chrono::seconds(10);
};

struct WebhookResponse {
  int status = 0;
  core::Time retry_after{};  // 0 unless the response has that header, with a number of seconds.
};

/// Sends HTTP requests to receivers outside the cluster.
class WebhookClient {
 public:
  WebhookClient() = default;
  WebhookClient(const WebhookClient&) = delete;
  WebhookClient& operator=(const WebhookClient&) = delete;
  virtual ~WebhookClient() = default;

  /// Returns any status as a value, and follows no redirect. Calls may overlap, and do not delay
  /// each other. unavailable: nothing was sent. unknown: the receiver may have the request. An
  /// error contains no part of the URL or of the response.
  virtual Task<core::Result<WebhookResponse>> send(WebhookRequest request) = 0;
};

}  // namespace ports
