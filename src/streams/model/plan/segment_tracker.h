#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <set>

#include "base/core/ids.h"

namespace stream {

/// The batches in one segment file of the running incarnation's write-ahead log (WAL).
struct TrackedSegment {
  std::uint64_t file = 0;
  std::uint64_t first_sequence = 0;  // Its batches are in the WAL records [first, end).
  std::uint64_t end_sequence = 0;
  std::uint64_t bytes = 0;
  std::uint64_t batches = 0;
  std::set<core::StreamId> streams{};
};

/// Decides which WAL segments become data objects as they are, instead of being copied.
///
/// A segment qualifies if its batches are large on average, because each is a separate range of the
/// file with an index entry of its own, and if none of them was copied to another object, because
/// erasing a record must not leave a second copy. The uploader spares such a segment until it is
/// finished.
class SegmentTracker {
 public:
  struct Limits {
    std::uint64_t least_average_batch = 0;
    std::uint64_t least_bytes = 0;  // Of the batches in a finished segment.
  };
  /// One commit lists all streams of a segment.
  static constexpr std::size_t kMaxStreams = 4'096;
  static constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

  explicit SegmentTracker(const Limits& limits) : limits_(limits) {}

  /// Call this for every durable batch in WAL order, even if its stream has been deleted.
  void note_batch(core::StreamId stream, std::uint64_t file, std::uint64_t sequence,
                  std::uint64_t bytes);

  /// Disqualifies the segments that begin at or before the WAL record `sequence`.
  void note_copied(std::uint64_t sequence);

  /// The first WAL record of the oldest segment that qualifies, or kNoLimit.
  std::uint64_t first_spared() const;
  /// The bytes in the unfinished segment if it qualifies so far, and otherwise 0.
  std::uint64_t spared_open_bytes() const { return does_open_qualify() ? open_->bytes : 0; }

  bool has_finished() const { return !finished_.empty(); }
  /// Removes the oldest finished segment that qualifies, so that each is tried only once.
  std::optional<TrackedSegment> take_finished();

 private:
  bool does_open_qualify() const;

  Limits limits_;
  std::deque<TrackedSegment> finished_;
  std::optional<TrackedSegment> open_;
  bool is_open_disqualified_ = false;
};

}  // namespace stream
