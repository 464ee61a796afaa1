#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/state/view.h"
#include "streams/model/topic_settings.h"

namespace stream {

// What topics forget by `retention.ms` and `retention.bytes`. How old records are is not what their
// producers say, but when they were appended: StreamRow::ages. docs/internals/decisions/0028.

/// Where the partition is to begin by the rules of its topic; never before where it does.
core::Offset kept_from(const View& view, const StreamRow& row, const TopicRules& rules,
                       core::WallMs now);

/// Whether the log is to note that all the partition has was appended by now (DateStreams): often
/// enough for its records to be kept a sixteenth longer than they must, and no more often.
bool wants_age(const StreamRow& row, const TopicRules& rules, core::WallMs now);

/// Up to which partition all were looked at.
struct RetentionPlace {
  core::StreamId topic{};  // Its first stream.
  std::int32_t partition = 0;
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
  bool operator==(const RetentionPlan&) const = default;
};

/// What the owner has to do about its partitions. Looks at `most` of all partitions, from `from`
/// on.
RetentionPlan plan_retention(const View& view, core::Life owner, RetentionPlace from,
                             std::size_t most, core::WallMs now);

}  // namespace stream
