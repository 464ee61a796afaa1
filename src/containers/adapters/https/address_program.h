#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "containers/ports/https.h"

namespace adapters {

/// Runs the `address_command` of clouduler.yaml. The destructor kills a running command.
class AddressProgram final : public ports::AddressCommand {
 public:
  explicit AddressProgram(std::vector<std::string> command,
                          core::Time timeout = std::chrono::seconds(30))
      : command_(std::move(command)), timeout_(timeout) {}
  ~AddressProgram() override { is_ending_ = true; }

  ports::Task<core::Result<void>> run(std::string node, container::NodeFacts facts) override;

 private:
  const std::vector<std::string> command_;
  const core::Time timeout_;
  std::atomic<bool> is_ending_ = false;
  WorkerPool thread_{1};  // Last: it uses the other members.
};

}  // namespace adapters
