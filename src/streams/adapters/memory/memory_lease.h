#pragma once

#include <optional>

#include "base/ports/timers.h"
#include "streams/ports/lease.h"

namespace adapters {

/// The lease of a cluster of one node, which keeps its log in memory or in an SQLite file: one
/// process has that file, so whoever asks is in it, and its monotonic clock will do. Ends with the
/// process; the next one takes it at once.
class MemoryLease final : public ports::Lease {
 public:
  explicit MemoryLease(const ports::Timers& clock) : clock_(clock) {}

  ports::Task<core::Result<core::Life>> acquire(core::Life self, core::Time ttl) override;
  ports::Task<core::Result<void>> release(core::Life self) override;
  ports::Task<core::Result<std::optional<core::Life>>> holder() override;

 private:
  std::optional<core::Life> held() const;

  const ports::Timers& clock_;
  std::optional<core::Life> holder_;
  core::Time expires_{};
};

}  // namespace adapters
