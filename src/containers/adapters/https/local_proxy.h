#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/adapters/files/worker_pool.h"
#include "base/adapters/http/server.h"
#include "containers/ports/https.h"

namespace adapters {

/// Writes the file that this machine's Traefik watches, and answers the challenges that Traefik
/// forwards to the loopback address.
class LocalProxy final : public ports::ProxyHost, private ports::HttpHandler {
 public:
  /// Creates the empty directory. The proxy's container can start before the first configure().
  LocalProxy();

  /// Removes the file with the keys from this machine.
  static core::Result<void> remove_from_host();

  ports::Task<core::Result<void>> configure(std::string document, std::string thumbprint) override;
  ports::Task<core::Result<void>> clear() override;

 private:
  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  core::Result<void> listen();

  std::mutex mutex_;
  std::string thumbprint_;              // Guarded by mutex_.
  std::unique_ptr<HttpServer> server_;  // Used only on thread_.
  WorkerPool thread_{1};                // Last: it uses the other members.
};

}  // namespace adapters
