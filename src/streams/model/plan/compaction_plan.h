#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "streams/model/object/index.h"
#include "streams/model/state/view.h"

namespace stream {

struct CompactionLimits {
  std::uint64_t small_bytes = 0;   // Objects below this size are worth merging...
  std::size_t count = 0;           // ...once there are so many of them...
  std::uint64_t output_bytes = 0;  // ...into one of about this size at most.
  // All extents of a merge are replaced by one command, which every node applies in one go. As many
  // as eight full uploads have, so that those can still be merged.
  std::size_t extents = 32'768;
};

/// Finds the objects to rewrite next. Is shown all that there are, oldest first: they may be too
/// many to go through without letting others work in between.
class CompactionSearch {
 public:
  /// Nothing in `stuck`, which must outlive this, is chosen.
  CompactionSearch(const CompactionLimits& limits, const std::set<core::ObjectId>& stuck)
      : limits_(limits), stuck_(stuck) {}

  void look(core::ObjectId id, const ObjectRow& row, bool may_have_garbage = true);

  /// Returns consecutive small objects to merge, or none. They are at least `count`, and together
  /// about `count` times as large as the largest, so a byte is rewritten once for each such factor.
  std::vector<core::ObjectId> small_ones() const;
  /// To be rewritten without their garbage, which is most of them: as many as fit together.
  std::vector<core::ObjectId> hollow_ones() const { return hollow_; }

 private:
  struct Load {
    std::uint64_t bytes = 0;
    std::size_t extents = 0;
  };
  bool fits(const Load& load) const {
    return load.bytes <= limits_.output_bytes && load.extents <= limits_.extents;
  }
  std::size_t enough() const { return std::max<std::size_t>(limits_.count, 2); }
  std::vector<core::ObjectId> newest_in_window() const;
  void look_at_small(core::ObjectId id, const Load& one);
  void look_at_hollow(core::ObjectId id, const Load& one);

  CompactionLimits limits_;
  const std::set<core::ObjectId>& stuck_;
  // A window over the small ones. Where too few fit together, the next ones may: a large one among
  // them must not hold up all that come after it.
  std::deque<std::pair<core::ObjectId, Load>> window_;
  Load in_window_;
  bool is_window_full_ = false;
  std::vector<core::ObjectId> stranded_;  // To be merged, but older than a much larger object.
  std::vector<core::ObjectId> hollow_;
  Load in_hollow_;
  bool is_hollow_full_ = false;
};

/// Whether the object has bytes beside its live blocks and their index.
bool has_garbage(const ObjectIndex& index, const ObjectRow& row);

/// A run of consecutive extents of one stream that are worth one: many, and all of a size. Sizes go
/// by tiers, so that no byte is moved more than a few times, and a stream has at most so many
/// extents of each tier, however old it is. The target is yet to be filled in. No extents: there is
/// no such run. A run has no lost extent, and none in a `damaged` object.
StreamRewrite plan_defragmentation(core::StreamId id, const StreamRow& row,
                                   std::uint64_t output_bytes,
                                   const std::set<core::ObjectId>& damaged = {});

/// The longest run of consecutive extents of one stream that lie in `objects` (ascending), as a
/// rewrite whose target is yet to be filled in. No extents: the stream has none there.
StreamRewrite plan_rewrite(core::StreamId id, const StreamRow& row,
                           const std::vector<core::ObjectId>& objects);

/// How many objects have no live bytes left once `rewrites` are made. An object may have at most
/// one run of each stream, so runs that others interrupt cannot all move: a merge that does not
/// leave fewer objects behind would be repeated for ever.
std::size_t count_emptied(const View& view, const std::vector<StreamRewrite>& rewrites);

/// Whether the rewrites leave fewer objects, and do not mostly copy a single one.
bool is_worth_merging(const View& view, const std::vector<StreamRewrite>& rewrites,
                      const CompactionLimits& limits);

/// Divides the rewrites among new objects by the size of their streams, so that erasing a small
/// stream does not copy a large one again. Groups that would save little stay together.
std::vector<std::vector<StreamRewrite>> group_by_stream_size(const View& view,
                                                             std::vector<StreamRewrite> rewrites);

}  // namespace stream
