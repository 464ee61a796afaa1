#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/context.h"
#include "streams/engine/erasure/erasure_search.h"
#include "streams/engine/storage/object_times.h"
#include "streams/model/object/builder.h"
#include "streams/model/plan/compaction_plan.h"

namespace drivers {

/// Merges small data objects, and extents of streams that have many, so that a reader needs few
/// requests and the view does not grow with age; rewrites objects that are mostly garbage. Readers
/// never notice: an object is removed only after the commit that replaces it, and who still reads
/// it then looks at the view again.
class Compactor {
 public:
  explicit Compactor(EngineContext& context)
      : context_(context), slice_(context.ports.executor), times_(context), erasures_(context) {}

  /// Rewrites some objects that hold removed records, and merges about one
  /// full object at most. After an error, the objects concerned are unchanged.
  ports::Task<core::Result<void>> pass();

  ErasureSearch& erasures() { return erasures_; }

 private:
  /// The blocks of a merge, in the order in which they are copied.
  struct Sources {
    std::vector<ObjectBlock> blocks;
    std::vector<core::Bytes> contents;
    std::map<core::ObjectId, BlockReader::IndexPtr> indexes;
    std::size_t next = 0;
  };

  stream::CompactionLimits limits() const;
  ports::Task<core::Result<void>> erase_removed_records();
  ports::Task<core::Result<void>> evacuate(core::ObjectId object);
  ports::Task<core::Result<void>> merge_some();
  /// Returns false if there is nothing to try.
  ports::Task<core::Result<bool>> merge_once();
  ports::Task<std::vector<stream::StreamRewrite>> find_fragmented();
  ports::Task<core::Result<void>> rewrite_hollow(std::vector<core::ObjectId> objects);
  ports::Task<core::Result<void>> rewrite(std::vector<core::ObjectId> objects, bool is_merge);
  ports::Task<core::Result<std::vector<stream::StreamRewrite>>> rewrites(
      std::vector<core::ObjectId> objects);
  ports::Task<core::Result<Sources>> read_sources(
      const std::vector<stream::StreamRewrite>& rewrites);
  ports::Task<core::Result<void>> copy(const stream::StreamRewrite& rewrite, Sources& sources,
                                       stream::ObjectBuilder& builder);
  ports::Task<core::Result<void>> merge(std::vector<stream::StreamRewrite> rewrites);

  EngineContext& context_;
  core::StreamId next_looked_at_{};  // For fragments: the rows go round.
  std::set<core::ObjectId> stuck_;   // The oldest object of each rejected merge.
  /// A later merge may have made a rejected one worthwhile. The retries wait until there is no
  /// other work, because retrying after each merge would take quadratic time for a backlog.
  bool may_retry_stuck_ = false;
  /// Objects that only look hollow, because their index is larger than their records, with the
  /// live bytes that they had then.
  std::map<core::ObjectId, std::uint64_t> without_garbage_;
  std::uint64_t merged_bytes_ = 0;
  Slice slice_;
  ObjectTimes times_;
  ErasureSearch erasures_;
  core::Time erase_from_{};  // Keeps erasures within the cleaner's rate limit.
};

}  // namespace drivers
