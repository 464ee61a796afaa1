#pragma once

#include <atomic>
#include <string>

#include "base/adapters/files/worker_pool.h"
#include "containers/ports/https.h"

namespace adapters {

/// Runs lego for each order. It keeps nothing: the CA finds the account by its key.
class LegoClient final : public ports::AcmeClient {
 public:
  ~LegoClient() override { is_ending_ = true; }

  ports::Task<core::Result<void>> check_installed() override;
  ports::Task<core::Result<std::string>> order(ports::CertificateOrder order) override;
  ports::Task<core::Result<std::vector<container::AddressProbe>>> probe(
      std::string domain, std::string thumbprint) override;

 private:
  core::Result<std::string> run_lego(const ports::CertificateOrder& order) const;

  const std::string directory_ = "/run/clouduler-acme";  // In memory. It has keys during an order.
  std::atomic<bool> is_ending_ = false;
  WorkerPool threads_{2};  // One order and one probe. Last: it uses the other members.
};

}  // namespace adapters
