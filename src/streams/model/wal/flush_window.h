#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "base/core/time.h"

namespace stream {

/// Decides how many WAL writes may be in flight at once.
///
/// A cloud bucket responds as fast to several writes as to one. A small store that is busy only
/// queues them, and is faster with fewer and larger writes. The window therefore shrinks while
/// overlapping writes take much longer than single ones, and otherwise grows.
class FlushWindow {
 public:
  static constexpr std::size_t kMaxSize = 8;

  /// A write of this size is worth its request, so it gains nothing from a wait for more appends.
  static constexpr std::size_t kLargeWriteBytes = 256u << 10;

  std::size_t size() const { return size_; }

  /// The limit for starting a write of `bytes`.
  std::size_t limit_for(std::size_t bytes) const {
    return bytes >= kLargeWriteBytes ? kMaxSize : size_;
  }

  /// Takes in a successful write. `peak` is the most writes that were in flight during it, with
  /// itself.
  void note(core::Time latency, std::size_t peak);

 private:
  void end_round();

  std::size_t size_ = kMaxSize;
  std::deque<core::Time> single_;        // The latencies of the newest writes that ran alone.
  std::vector<core::Time> overlapping_;  // Those of the others, in this round.
  std::size_t writes_ = 0;               // In this round.
  std::size_t peak_ = 0;                 // In this round.
  int rounds_without_growth_ = 0;
};

}  // namespace stream
