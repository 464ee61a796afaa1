#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <vector>

#include "base/core/bytes.h"

namespace adapters {

/// Cuts a large file into steps, each of which is synced before the next is written: the sync of a
/// write-ahead log on the same disk waits for all that the disk has been given (decision 38).
class WriteSteps {
 public:
  static constexpr std::size_t kLeast = std::size_t{1} << 20;
  /// Up to here a file is one step. It may be a record of a chain, for which an append waits.
  static constexpr std::size_t kWhole = std::size_t{12} << 20;

  explicit WriteSteps(const std::vector<core::Bytes>& parts);

  std::vector<core::Bytes> next();
  bool is_done() const { return left_.empty(); }

  /// A disk that is slow or busy gets larger steps: it could not keep up with small ones, and
  /// appends wait for it anyway.
  void on_synced(std::chrono::nanoseconds took);

 private:
  std::deque<core::Bytes> left_;
  std::size_t step_ = kLeast;
};

}  // namespace adapters
