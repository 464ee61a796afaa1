#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/cli/client/stream_client.h"
#include "containers/model/api/monitoring.h"

namespace app {

/// Reads the NDJSON response of a log route, such as `/v1/services/shop.web/logs?follow=1`.
///
/// With `follow=1&until_done=1`, the response ends by itself once every selected instance has
/// completed or failed and all its lines have been sent.
class LogReader {
 public:
  /// Receives the records that arrived together. Returns false to stop reading.
  using Consumer = std::function<bool(const std::vector<api::LogRecord>&)>;

  LogReader(ports::asio::any_io_executor executor, Endpoints nodes)
      : client_(std::move(executor), std::move(nodes)) {}

  /// Succeeds when the response is complete, the consumer returns false, or stop() is called. An
  /// error is the API's refusal, or `unknown` if the connection broke during the response.
  ports::Task<core::Result<void>> read(std::string target, Consumer consume);

  /// Ends a read() that is in progress. Call it on the reader's executor.
  void stop();

 private:
  StreamClient client_;
  bool is_stopped_ = false;
};

}  // namespace app
