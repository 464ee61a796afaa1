#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "base/core/time.h"

namespace adapters {

/// Decides whether Docker may have discarded the end of a container's output. Docker does so
/// without notice if its own buffer of 1 MB is still full two seconds after the exit. That takes a
/// pause of the reader in which the process may have exited, with one such buffer left to read.
class OutputLoss {
 public:
  /// The process had not exited yet at this time.
  void on_safe(core::Time now) { safe_at_ = now; }

  void on_read_begin(core::Time now) {
    if (now - safe_at_ >= kMaxPause) pauses_.push_back(total_);
  }

  void on_read_end(core::Time now, std::size_t bytes) {
    safe_at_ = now;
    total_ += bytes;
    while (!pauses_.empty() && total_ - pauses_.front() >= kMaxBuffered) pauses_.pop_front();
  }

  /// Call it at the end of the output.
  bool is_possible() const { return !pauses_.empty() && total_ - pauses_.front() >= kMinBuffered; }

 private:
  static constexpr core::Time kMaxPause = std::chrono::milliseconds(1500);
  /// Generous bounds for the content of Docker's full buffer and of the socket.
  static constexpr std::uint64_t kMinBuffered = std::uint64_t{512} << 10U;
  static constexpr std::uint64_t kMaxBuffered = std::uint64_t{4} << 20U;

  core::Time safe_at_{};
  std::uint64_t total_ = 0;
  std::deque<std::uint64_t> pauses_;  // The positions of the recent ones in the output.
};

}  // namespace adapters
