#pragma once

#include <optional>

#include "streams/engine/context.h"
#include "streams/model/plan/segment_tracker.h"

namespace drivers {

/// Tracks the WAL segments that can become data objects without a copy, so that large batches are
/// written only once. If anything prevents that, later uploads copy the segment's records.
class LinkableSegments {
 public:
  explicit LinkableSegments(const EngineContext& context);

  /// Call this for every entry that becomes durable, even if its stream has been deleted.
  void note_entry(core::StreamId stream, const WalPlace& place);
  bool may_link() const;
  /// Whether a segment is finished, or enough bytes wait outside the open segment for an upload.
  bool has_enough_bytes() const;
  /// Whether each of the segment's streams has all earlier records in data objects.
  bool is_next_for_all(const stream::TrackedSegment& segment) const;

  /// Null if every record is copied.
  stream::SegmentTracker* tracker() { return segments_ ? &*segments_ : nullptr; }
  void disable() { segments_.reset(); }

 private:
  const EngineContext& context_;
  std::optional<stream::SegmentTracker> segments_;
};

}  // namespace drivers
