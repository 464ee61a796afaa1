#pragma once

#include <cstdint>
#include <vector>

#include "base/core/ids.h"

namespace stream {

struct StreamOpening {
  core::StreamId stream{};
  core::Epoch epoch{};     // The stream's next epoch, or its current one if that has not begun.
  core::Offset start = 0;  // The end of the owner's records, including those in earlier WALs.
  bool operator==(const StreamOpening&) const = default;
};

/// Opens streams of `life` before their first append. `outcome.value` is the number opened. A
/// stream is skipped if `life` does not own it or has it open, or if `epoch` or `start` does not
/// fit. invalid: `life` has no write-ahead log, or the format level is below kOpeningAhead.
struct OpenStreams {
  core::Life life;
  std::vector<StreamOpening> streams;
  bool operator==(const OpenStreams&) const = default;
};

/// The node that Kafka clients see as the leader of an ended incarnation's streams until they move.
struct StandIn {
  core::Life of;
  core::NodeId node{};
  std::uint32_t epochs = 0;  // Added to the streams' leader epochs: one for each stand-in so far.
  bool operator==(const StandIn&) const = default;
};

}  // namespace stream
