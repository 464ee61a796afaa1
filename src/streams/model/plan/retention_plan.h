#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/plausible_time.h"
#include "streams/model/retention/retention_memory.h"
#include "streams/model/state/view.h"
#include "streams/model/topic_settings.h"

namespace stream {

// Which records streams lose by age and size. A record's age counts from its append, not from its
// timestamp: see StreamRow::ages and docs/internals/kafka.md.

/// Where the partition is to begin by the rules of its topic; never before where it does.
core::Offset kept_from(const View& view, const StreamRow& row, const TopicRules& rules,
                       const core::PlausibleTime& now);

/// Whether the log is to note that all the partition has was appended by now (DateStreams): often
/// enough for its records to be kept a sixteenth longer than they must, and no more often.
bool wants_age(const StreamRow& row, const TopicRules& rules, const core::PlausibleTime& now);

/// The stream reaches its size limit within `extent`, whose newest `keep_bytes` must stay.
struct ExtentCut {
  core::StreamId stream{};
  Extent extent{};
  std::uint64_t keep_bytes = 0;
  std::uint64_t limit = 0;  // Of the whole stream.
  bool operator==(const ExtentCut&) const = default;
};

/// Up to which partition all were looked at.
struct RetentionPlace {
  core::StreamId topic{};  // Its first stream.
  std::int32_t partition = 0;
  core::StreamId retained{};  // In View::retained.
  bool operator==(const RetentionPlace&) const = default;
};

struct RetentionPlan {
  struct Trim {
    core::StreamId stream{};
    core::Offset start = 0;
    bool operator==(const Trim&) const = default;
  };
  std::vector<Trim> trims;
  std::vector<core::StreamId> undated;  // See wants_age() and needs_append_time().
  RetentionPlace next;                  // To go on from; the beginning, if this was the end.
  /// For streams with a retention in their row that exceed its size by about a quarter. A merge can
  /// put a whole stream into one extent, so trimming whole extents would not limit a small one.
  std::vector<ExtentCut> cuts{};
  bool operator==(const RetentionPlan&) const = default;
};

/// Plans the retention of the owner's streams. Looks at `most` partitions of configured topics and
/// `most` streams with a retention in their row, from `from` on.
RetentionPlan plan_retention(const View& view, core::Life owner, RetentionPlace from,
                             std::size_t most, const core::PlausibleTime& now,
                             RetentionMemory& memory);

/// Returns the start of the newest of `batches` that, with those after it, has `keep_bytes`.
/// corrupt: the bytes are no batches.
core::Result<core::Offset> start_of_newest(std::string_view batches, std::uint64_t keep_bytes);

struct RetentionEffect {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  bool operator==(const RetentionEffect&) const = default;
};

/// Estimates what the stream would lose at once if its row had `retention`. Within an extent, all
/// records count as equally large.
RetentionEffect estimate_retention(const View& view, const StreamRow& row,
                                   const StreamRetention& retention,
                                   const core::PlausibleTime& now);

/// The number of streams that are past their expiry time, or have records past their retention.
std::uint64_t count_expiring(const View& view, const core::PlausibleTime& now);

}  // namespace stream
