#pragma once

#include <optional>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/state/view.h"

namespace stream {

// What the view alone tells a search for records by timestamp.

/// Consecutive records of a stream in one data object.
struct StoredRun {
  core::StreamId holder{};  // The stream itself, or the ancestor that a fork inherits them from.
  Extent extent;
  core::Offset end = 0;        // The extent's end, or an earlier fork point.
  core::WallMs stored_ms = 0;  // When the object was reserved.
  bool operator==(const StoredRun&) const = default;
};

/// Returns the run that has the record at `offset`; none if no data object has that record.
std::optional<StoredRun> stored_run_at(const View& view, core::StreamId id, core::Offset offset);

/// Returns whether the run can be skipped in a search for `time` even if its batch headers
/// understate their timestamps. Assumes that a record with such a header is dated at most an hour
/// after its append, which is the default limit of Kafka 4.
bool is_long_before(const StoredRun& run, core::WallMs time);

/// Returns the largest timestamp recorded for the runs that lie wholly at or after `from`; 0 if
/// there is no larger one.
core::WallMs newest_stored(const View& view, core::StreamId id, core::Offset from);

}  // namespace stream
