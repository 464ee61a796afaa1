#include "streams/model/wal/flush_window.h"

#include <algorithm>

namespace stream {
namespace {

/// Enough for a median that ignores a store's occasional slow responses.
constexpr std::size_t kWritesPerRound = 8;
/// After the window has shrunk, each attempt to grow it costs a round of slow writes.
constexpr int kRoundsBeforeGrowth = 8;

template <class Latencies>
core::Time median_latency(Latencies latencies) {
  std::ranges::sort(latencies);
  return latencies[latencies.size() / 2];
}

}  // namespace

void FlushWindow::note(core::Time latency, std::size_t peak) {
  if (peak > size_) return;  // It began under a larger window.
  if (peak > 1) {
    overlapping_.push_back(latency);
  } else {
    if (single_.size() == kWritesPerRound) single_.pop_front();
    single_.push_back(latency);
  }
  peak_ = std::max(peak_, peak);
  if (++writes_ == kWritesPerRound) end_round();
}

void FlushWindow::end_round() {
  const bool is_busy = overlapping_.size() >= kWritesPerRound / 2 && !single_.empty() &&
                       median_latency(overlapping_) > median_latency(single_) * 3 / 2;
  if (is_busy) {
    size_ = peak_ / 2;
    rounds_without_growth_ = kRoundsBeforeGrowth;
  } else if (rounds_without_growth_ > 0) {
    rounds_without_growth_ -= 1;
  } else {
    size_ = std::min(size_ + 1, kMaxSize);
  }
  overlapping_.clear();
  writes_ = peak_ = 0;
}

}  // namespace stream
