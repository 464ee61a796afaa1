#pragma once

#include <string_view>

#include "base/core/result.h"
#include "streams/model/state/view.h"

namespace format1 {

// The state of a format-1 command log is held in the current stream::View. Its extents and objects
// refer to format-1 data objects, and `StreamRow::opened_by` is the incarnation whose WAL may have
// the stream's newest records.

/// corrupt: the snapshot has a wrong checksum, does not decode, or breaks an invariant.
core::Result<stream::View> decode_old_snapshot(std::string_view bytes);

/// Applies one log entry with the effect that it had in the first release.
/// corrupt: the entry has a wrong checksum or does not decode.
core::Result<void> apply_old_entry(stream::View& state, std::string_view bytes);

}  // namespace format1
