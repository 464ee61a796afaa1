#pragma once

#include <string_view>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/model/loss/lost_records.h"

namespace stream {

using RemovedRanges = std::vector<OffsetRange>;

/// The offsets of a stream that were trimmed or deleted, and that no fork reads. No later state
/// needs them again. All offsets if the stream has no row.
RemovedRanges removed_ranges(const View& view, core::StreamId id);

/// The offsets that a rewrite of the stream's extents has to leave out. Empty between erasure
/// rounds. `view` must not be older than the reservation of the new object.
RemovedRanges ranges_to_erase(const View& view, core::StreamId id);

bool overlaps(const RemovedRanges& ranges, core::Offset base, core::Offset end);

/// Returns whole batches without their records in `ranges`. The result covers the same offsets,
/// with gap batches in place of empty ones. It is `batches` itself if there is nothing to remove.
///
/// corrupt, limit: a batch that loses only some of its records cannot be read.
core::Result<core::Bytes> erase_records(const core::Bytes& batches, const RemovedRanges& ranges);

}  // namespace stream
