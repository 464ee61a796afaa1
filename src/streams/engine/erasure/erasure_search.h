#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/context.h"

namespace drivers {

/// Finds the data objects that other records keep alive, although they hold removed ones. Those may
/// be in an extent, or in a copy that a merge left behind, so only the object itself can tell.
///
/// It always looks for records that key compaction may have removed, but reads nothing until the
/// cleaner has changed a stream. In an erasure round it also looks for trimmed and deleted records,
/// in all objects that existed when the last node had erased its WAL. Newer objects have none from
/// before the round. The search remembers its results only to save reads.
class ErasureSearch {
 public:
  explicit ErasureSearch(EngineContext& context)
      : context_(context), slice_(context.ports.executor) {}

  /// Examines some objects, and returns some that should be rewritten now.
  ports::Task<std::vector<core::ObjectId>> next();

  /// Leaves an object out for a while, because rewriting it failed.
  void postpone(core::ObjectId id);

  /// The running erasure round, if its search has begun; else 0.
  std::uint64_t round() const { return round_; }
  /// Whether the store has no object left that round() has to delete.
  ports::Task<bool> is_round_complete();

 private:
  enum class Finding : std::uint8_t {
    unknown,
    all_referenced,
    has_garbage,  // Of streams that the cleaner has not changed so far.
    has_removed_records,
  };
  struct Known {
    std::uint32_t extents = 0;
    Finding finding = Finding::unknown;
    core::Time not_before{};  // Of the next read or the rewrite.
  };

  ports::Task<void> update();
  bool follow_round(const stream::View& view);
  ports::Task<Finding> examine(core::ObjectId id);
  ports::Task<Finding> examine_for_round(core::ObjectId id, BlockReader::IndexPtr index);

  EngineContext& context_;
  Slice slice_;
  std::map<core::ObjectId, Known> known_;
  std::uint64_t changed_streams_ = 0;
  std::uint64_t round_ = 0;
  core::ObjectId round_end_{};  // The round covers the objects with lower IDs.
};

}  // namespace drivers
