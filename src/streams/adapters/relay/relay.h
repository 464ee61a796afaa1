#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/adapters/http/client.h"
#include "streams/ports/http_relay.h"

namespace adapters {

struct HttpRelayOptions {
  /// A line that marks what was relayed, and lines for answers of this node's own, whole each.
  std::string mark;
  std::string own_headers;
  core::Time silence_timeout = std::chrono::seconds(60);  // Of the other server.
  std::size_t kept_idle = 16;  // Connections kept for each server and thread.
  std::shared_ptr<TlsTrust> trust = std::make_shared<TlsTrust>();  // For https.
};

/// Relays over connections that are kept for each network thread.
class HttpRelay final : public ports::HttpRelay {
 public:
  /// `threads` are the executors of the network threads, by HttpExchange::thread(). They must have
  /// ended, or never run again, before this is destroyed.
  HttpRelay(std::vector<ports::asio::any_io_executor> threads, HttpRelayOptions options);
  ~HttpRelay() override;

  ports::Task<void> relay(ports::HttpExchange& exchange, std::string url, bool is_live) override;
  void end_live_reads() override;

 private:
  struct Thread;
  class Loan;

  ports::Task<core::Result<void>> pass_on(ports::HttpExchange& exchange, std::string url,
                                          bool is_live);
  ports::Task<core::Result<void>> pass_back(ports::HttpExchange& exchange, HttpClient& from,
                                            const HttpAnswer& answer);

  const HttpRelayOptions options_;
  std::vector<std::unique_ptr<Thread>> threads_;
  std::atomic<bool> are_live_reads_over_{false};
};

}  // namespace adapters
