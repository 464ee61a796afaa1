#pragma once

#include "streams/model/state/view.h"

namespace stream {

// min.compaction.lag.ms counts from a record's timestamp or from its append, whichever is earlier.
// A record that is dated in the future would otherwise hold back all later records until that date.

/// Returns the end of the records that StreamRow::ages proves to be appended by `limit_ms`.
core::Offset appended_until(const StreamRow& row, core::WallMs limit_ms);

/// Whether the owner must propose DateStreams, because a dirty record without a known append time
/// is dated in the future. `has_retention`: retention.ms also uses the row's ages.
bool needs_append_time(const StreamRow& row, core::WallMs min_lag_ms, bool has_retention,
                       core::WallMs now);

}  // namespace stream
