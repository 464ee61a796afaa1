#include "streams/model/wal/flush_gather.h"

#include <chrono>

namespace stream {
namespace {

/// A write to a faster store costs less than the wait for a timer.
constexpr core::Time kLeastGatherLatency = std::chrono::milliseconds(3);
constexpr std::size_t kLeastGatherAppends = 8;
constexpr int kMaxGatherTimeouts = 3;
constexpr int kWritesAfterTimeouts = 64;

}  // namespace

void FlushGather::note(core::Time now, core::Time latency, std::size_t acknowledged,
                       std::size_t waiting) {
  expected_ = 0;
  if (skipped_writes_ > 0) {
    skipped_writes_ -= 1;
  } else if (latency >= kLeastGatherLatency && acknowledged + waiting >= kLeastGatherAppends) {
    expected_ = waiting + acknowledged * 3 / 4;  // The slowest clients are not worth the wait.
    deadline_ = now + latency;
  }
}

bool FlushGather::holds(core::Time now, std::size_t waiting) {
  if (expected_ == 0) return false;
  if (waiting < expected_ && now < deadline_) return true;
  timeouts_ = waiting < expected_ ? timeouts_ + 1 : 0;
  if (timeouts_ >= kMaxGatherTimeouts) skipped_writes_ = kWritesAfterTimeouts;
  expected_ = 0;
  return false;
}

}  // namespace stream
