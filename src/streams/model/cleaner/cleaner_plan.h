#pragma once

#include <cstdint>
#include <optional>

#include "base/core/plausible_time.h"
#include "streams/model/cleaner/cleaner_rules.h"

namespace stream {

// When a partition is cleaned, and which part of it.

/// The stored bytes of a partition, without those that forks inherit. An estimate, because one
/// extent may hold both kinds.
struct CleanerBacklog {
  std::uint64_t clean_bytes = 0;
  std::uint64_t dirty_bytes = 0;
  bool operator==(const CleanerBacklog&) const = default;
};

/// The stream must exist.
CleanerBacklog cleaner_backlog(const View& view, core::StreamId id);

/// One pass over a partition. It indexes the keys of dirty records from `dirty_from` on, and then
/// removes superseded records from `floor` on.
struct CleanerPlan {
  core::StreamId stream{};
  CleanerRules rules{};
  CleanerRow seen{};
  core::WallMs now_ms = 0;
  core::WallMs lag_cutoff_ms = 0;  // A record with a later timestamp is within the minimum lag.
  core::Offset first = 0;          // The first record that the stream or a fork can read.
  core::Offset floor = 0;          // See fork_floor.
  core::Offset from = 0;           // The first stored record from `floor` on.
  core::Offset dirty_from = 0;
  core::Offset end = 0;  // The end of the uploaded records.
  core::Offset expired_end =
      0;                      // Tombstones and markers before here have outlived their retention.
  core::Offset aged_end = 0;  // Records before here were appended at least the minimum lag ago.
  CleanerBacklog backlog{};
  std::uint64_t largest_extent = 0;  // In bytes, from `from` on.
  bool is_forced = false;            // The pass runs at any dirty ratio.
  bool may_expire = false;           // It runs even without dirty records, to remove tombstones.
  bool is_due = false;
};

/// Returns nothing if the stream is not compacted. Unless `unreadable_end` is 0, records before it
/// are in a damaged object. They may hold any key and any transaction, so the pass begins behind
/// them and keeps all tombstones and markers.
std::optional<CleanerPlan> plan_cleaning(const View& view, core::StreamId id,
                                         const core::PlausibleTime& time,
                                         core::Offset unreadable_end = 0);

/// Whether the pass goes on after it has found `dirty_bytes` of cleanable records before `end`.
bool has_work(const CleanerPlan& plan, core::Offset end, std::uint64_t dirty_bytes);

/// The command that ends the request of a pass without work.
FinishCleaning finish_request(const CleanerPlan& plan);

struct PassResult {
  core::Offset end = 0;     // The records before here are clean now.
  std::uint64_t bytes = 0;  // Their size, from CleanerPlan::from on.
  std::optional<core::Offset> first_expirable{};
  bool is_partial = false;  // The pass ran out of memory, and another one follows.
};

/// The command that records a pass. `time` is when it ended.
FinishCleaning finish_cleaning(const CleanerPlan& plan, const PassResult& result,
                               const core::PlausibleTime& time);

}  // namespace stream
