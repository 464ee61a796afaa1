#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "base/adapters/http/server.h"
#include "containers/ports/https.h"

namespace adapters {

/// Writes the file that this machine's Traefik watches, and answers the challenges that Traefik
/// forwards to the loopback address.
class LocalProxy final : public ports::ProxyHost, private ports::HttpHandler {
 public:
  explicit LocalProxy(std::string directory = container::kProxyDirectory,
                      std::uint16_t port = container::kChallengePort)
      : directory_(std::move(directory)), port_(port) {}

  ports::Task<core::Result<void>> configure(std::string document, std::string thumbprint) override;
  ports::Task<core::Result<void>> clear() override;

 private:
  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  core::Result<void> write(const std::string& document) const;
  core::Result<void> listen();

  const std::string directory_;
  const std::uint16_t port_;
  std::mutex mutex_;
  std::string thumbprint_;              // Guarded by mutex_.
  std::unique_ptr<HttpServer> server_;  // Used only on thread_.
  WorkerPool thread_{1};                // Last: it uses the other members.
};

}  // namespace adapters
