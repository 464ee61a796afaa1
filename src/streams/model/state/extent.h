#pragma once

#include <cstdint>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace stream {

/// A run of one stream's records in one data object.
struct Extent {
  core::ObjectId object{};
  core::Offset base = 0;
  core::Offset end = 0;
  std::uint64_t position = 0;  // In the object, of the run's first block.
  std::uint64_t bytes = 0;
  core::WallMs newest_ms = 0;  // The largest time of its records.
  bool operator==(const Extent&) const = default;

  /// Whether the records were abandoned (AbandonRecords). The extent still keeps its object from
  /// being deleted, but must not be read. Since kRecordedLoss.
  bool is_lost() const { return bytes == 0; }
};

/// Consecutive extents of one stream, and the extent that replaces them.
struct StreamRewrite {
  core::StreamId stream{};
  std::vector<Extent> from;
  Extent to;
  bool operator==(const StreamRewrite&) const = default;
};

}  // namespace stream
