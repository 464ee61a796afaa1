#pragma once

#include <vector>

#include "base/core/ids.h"
#include "streams/model/state/extent.h"

namespace stream {

/// An extent in a missing or corrupt object, and the extents that replace it. They cover the same
/// offsets in the same object. At least one is lost, and the others consist of intact blocks.
struct ExtentLoss {
  core::StreamId stream{};
  Extent from;
  std::vector<Extent> to;
  bool operator==(const ExtentLoss&) const = default;
};

/// The operator accepts the loss of records. An extent that its stream no longer has is skipped;
/// redundant if all are. invalid: a loss is malformed, or the level is below kRecordedLoss.
struct AbandonRecords {
  core::Life life;
  std::vector<ExtentLoss> losses;
  bool operator==(const AbandonRecords&) const = default;
};

}  // namespace stream
