#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/state/extent.h"

namespace stream {

// The cleaner performs key compaction (docs/internals/key-compaction.md). Its commands are invalid
// below kKeyCompaction.

/// Limits CleanerProgress::passes. The planner keeps about half as many.
inline constexpr std::size_t kMaxCleanerPasses = 64;

/// The records before `end` were cleaned by `at_ms`. Their tombstones expire from that time on.
struct CleanerPass {
  core::WallMs at_ms = 0;
  core::Offset end = 0;
  bool operator==(const CleanerPass&) const = default;
};

/// The result of a partition's completed passes.
struct CleanerProgress {
  /// The records from `floor` to `end` have distinct keys, and no aborted one has a key.
  core::Offset floor = 0;
  core::Offset end = 0;
  std::uint64_t bytes = 0;            // Stored size of those records.
  core::WallMs dirty_since_ms = 0;    // No later record has waited for the cleaner for longer.
  std::vector<CleanerPass> passes{};  // Oldest first.
  /// The first tombstone or marker that only delete.retention.ms still keeps.
  std::optional<core::Offset> first_expirable{};
  bool operator==(const CleanerProgress&) const = default;
};

/// The cleaner's part of a stream's row.
struct CleanerRow {
  std::uint64_t revision = 0;    // Counts CleanExtents commands.
  core::Offset changed_end = 0;  // No record from here on was removed.
  CleanerProgress progress{};
  core::Index request{};    // The newest unfinished RequestCompaction; 0 if there is none.
  bool is_enabled = false;  // See EnableCompaction. Only in a topic's first stream.
  bool operator==(const CleanerRow&) const = default;
};

struct CleanerState {
  /// Streams with a lower ID were created below kKeyCompaction, when every record was kept.
  core::StreamId first_new{};
  bool is_enabled_for_all = false;
  std::uint64_t changed_streams = 0;  // Streams from which the cleaner has ever removed a record.
  bool operator==(const CleanerState&) const = default;
};

/// The operator allows the compaction of a topic from before kKeyCompaction. `topic` is its first
/// stream, or 0 for all topics. not_found: the stream is gone.
struct EnableCompaction {
  core::Life life;
  core::StreamId topic{};
  bool operator==(const EnableCompaction&) const = default;
};

/// Asks the owners to clean these partitions now, regardless of the dirty ratio and of segment.ms.
/// Streams that are not compacted are skipped. outcome.value: the new CleanerRow::request.
struct RequestCompaction {
  core::Life life;
  std::vector<core::StreamId> streams;
  bool operator==(const RequestCompaction&) const = default;
};

/// Replaces extents by a copy in the reserved `object` that lacks some records from `floor` to
/// `end`. changed_since: the extents or the revision differ, a fork inherits records from `floor`
/// on, or the stream is no longer compacted. The other verdicts are those of CompactObjects.
struct CleanExtents {
  core::Life life;
  core::ObjectId object{};
  std::uint64_t bytes = 0;
  StreamRewrite rewrite{};
  std::uint64_t revision = 0;
  core::Offset floor = 0;
  core::Offset end = 0;
  bool operator==(const CleanExtents&) const = default;
};

/// Records a completed pass, and ends `request` unless there is a newer one. changed_since: the
/// revision differs or the progress is not `seen`. invalid: `progress` exceeds the stream.
struct FinishCleaning {
  core::Life life;
  core::StreamId stream{};
  std::uint64_t revision = 0;
  CleanerProgress seen{};
  CleanerProgress progress{};
  core::Index request{};
  bool operator==(const FinishCleaning&) const = default;
};

}  // namespace stream
