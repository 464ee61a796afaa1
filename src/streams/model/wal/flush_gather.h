#pragma once

#include <cstddef>

#include "base/core/time.h"

namespace stream {

/// Decides whether the next WAL write waits for the clients that the last one has acknowledged.
///
/// A client that sends its next append after each response misses a write that begins at once.
/// Such clients then form two groups that take turns, which doubles the writes and each latency.
/// Clients that send at their own pace gain nothing, so a wait that times out suspends the waiting.
class FlushGather {
 public:
  /// A write of `acknowledged` appends has taken `latency`, and `waiting` others are queued.
  void note(core::Time now, core::Time latency, std::size_t acknowledged, std::size_t waiting);

  /// Whether the `waiting` appends should wait for more. Call it before each write.
  bool holds(core::Time now, std::size_t waiting);

 private:
  std::size_t expected_ = 0;  // 0: nothing is held.
  core::Time deadline_{};
  int skipped_writes_ = 0;  // So many further writes do not wait.
  int timeouts_ = 0;        // Consecutive ones.
};

}  // namespace stream
