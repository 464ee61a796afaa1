#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "streams/engine/storage/block_loader.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/plan/read_plan.h"
#include "streams/model/request.h"

namespace drivers {

struct ObjectBlock {
  core::ObjectId object{};
  StreamBlock block;
};

/// Reads verified records from data objects, for clients and for background work.
///
/// not_found: the object is gone, so look at the view again. corrupt: the context names the object
/// and the position.
class BlockReader {
 public:
  using IndexPtr = std::shared_ptr<const stream::ObjectIndex>;

  BlockReader(const ports::asio::any_io_executor& executor, ports::ObjectStore& store,
              ObjectLookup lookup, std::size_t cache_bytes, const ReadOptions& options);

  /// Returns about `max_bytes` of the range. While memory is short it may stop after `min_bytes`,
  /// so the result can be empty only if that is 0.
  ports::Task<core::Result<std::vector<stream::BatchSlice>>> read(stream::StoredRange range,
                                                                  std::size_t min_bytes,
                                                                  std::size_t max_bytes);

  /// Starts to load the plan's blocks, as far as the cache has room. The read that needs a block
  /// reports its failure.
  void prefetch(const stream::ReadPlan& plan, LoadReason reason);
  stream::ReadAhead& readahead() { return readahead_; }

  /// Returns the blocks in the given order, and leaves the cached blocks as they are.
  ports::Task<core::Result<std::vector<core::Bytes>>> read_uncached(
      std::vector<ObjectBlock> blocks);

  ports::Task<core::Result<IndexPtr>> index(core::ObjectId object);
  /// Loads several indexes concurrently, and returns them in the given order.
  ports::Task<std::vector<core::Result<IndexPtr>>> indexes(std::vector<core::ObjectId> objects);

  /// Reads the parts of an object that damaged() lists from the store, until one fails again.
  ports::Task<void> recheck(core::ObjectId object);
  /// Reads the index and the blocks of `extents` from the store, which adds their damage to
  /// damaged(). Returns false if an outage has prevented that.
  ports::Task<bool> examine(core::ObjectId object, std::vector<stream::StreamExtent> extents);

  /// Call about once a second. Releases the memory of readers that have left.
  void forget_unread(core::Time now);

  /// The error for a record that the object's index does not have.
  std::unexpected<core::Error> no_block(core::ObjectId object, core::StreamId id,
                                        core::Offset offset) const;

  std::uint64_t cached_bytes() const { return cache_.bytes(); }
  DamagedObjects& damaged() { return loader_.damaged(); }
  const DamagedObjects& damaged() const { return loader_.damaged(); }
  const BlockReaderStats& stats() const { return loader_.stats(); }

 private:
  struct IndexLoad {
    explicit IndexLoad(const ports::asio::any_io_executor& executor) : result(executor) {}
    std::vector<std::pair<stream::StoredRange, LoadReason>> prefetches;
    ports::SharedResult<core::Result<CachedPtr>> result;
  };

  ports::Task<core::Result<CachedPtr>> index_part(core::ObjectId object);
  std::shared_ptr<IndexLoad> start_index(core::ObjectId object);
  ports::Task<void> run_index(core::ObjectId object, std::shared_ptr<IndexLoad> load);
  bool prefetch(const CachedPart& index, const stream::StoredRange& range, LoadReason reason);
  BlockGroup group_at(const stream::ObjectIndex& index, const stream::StoredRange& range) const;
  CachedPtr find(const CachedPart& index, const BlockGroup& group);
  ports::Task<core::Result<CachedPtr>> load(BlockGroup& group, core::Offset from, bool is_required);
  std::optional<stream::BatchSlice> take(CachedPart& part, const BlockGroup& group,
                                         const stream::StoredRange& range, std::size_t min_bytes,
                                         std::size_t max_bytes);

  ports::asio::any_io_executor executor_;
  const ReadOptions options_;
  BlockCache cache_;
  BlockLoader loader_;
  stream::ReadAhead readahead_;
  std::map<core::ObjectId, std::shared_ptr<IndexLoad>> index_loads_;
  std::shared_ptr<void> alive_ = std::make_shared<int>();  // A request can outlive a takeover.
};

}  // namespace drivers
