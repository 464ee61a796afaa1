#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "base/core/time.h"
#include "containers/ports/storage_fence.h"

namespace adapters {

/// Runs an operator's command, which tells the storage whom to shut out:
/// docs/reference/container-storage.md. One at a time. What runs when this ends is killed.
class FenceCommands final : public ports::StorageFence {
 public:
  using Words = std::vector<std::string>;  // A program and its arguments.

  explicit FenceCommands(std::map<std::string, Words> by_drive,
                         core::Time patience = std::chrono::seconds(60))
      : by_drive_(std::move(by_drive)), patience_(patience) {}
  ~FenceCommands() override { is_ending_ = true; }

  bool covers(const std::string& drive) const override { return by_drive_.contains(drive); }

  /// unavailable: with the last line that it wrote. unknown: it took too long, and was killed.
  ports::Task<core::Result<void>> shut_out(std::string drive, ports::SilentNode node) override;

 private:
  const std::map<std::string, Words> by_drive_;
  const core::Time patience_;
  std::atomic<bool> is_ending_ = false;
  WorkerPool thread_{1};  // Last: it uses the rest until it is gone.
};

}  // namespace adapters
