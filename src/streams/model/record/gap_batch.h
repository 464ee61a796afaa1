#pragma once

#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/ids.h"
#include "streams/model/request.h"

namespace stream {

// Stored batches cover every offset. Key compaction replaces removed batches by a gap batch, which
// has a header but no records.

/// The most offsets of one batch, whose last offset delta is an i32.
inline constexpr core::Offset kMaxGapOffsets = (core::Offset{1} << 31) - 1;

/// Appends a gap batch for the offsets from `base` to `end`. `epoch` is that of the last one,
/// because consumers compare it with the end of that epoch.
void append_gap_batch(std::string& out, core::Offset base, core::Offset end, core::Epoch epoch);

/// Returns the size of the batches in the slice's range, without the gap batches.
std::size_t record_bytes(const BatchSlice& slice);

/// Removes the gap batches, which Kafka does not send between records. If there are only gap
/// batches, the last one stays, so that a consumer can advance to its end.
void drop_gaps(std::vector<core::Bytes>& batches);

/// Whether the first batch is a gap batch. After drop_gaps(), it is also the only batch.
bool starts_with_gap(const std::vector<core::Bytes>& batches);

}  // namespace stream
