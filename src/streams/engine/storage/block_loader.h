#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/core/result.h"
#include "base/ports/shared_result.h"
#include "streams/engine/engine_status.h"
#include "streams/engine/storage/block_cache.h"
#include "streams/engine/storage/damaged_objects.h"
#include "streams/engine/storage/read_options.h"
#include "streams/ports/checked_reads.h"
#include "streams/ports/object_store.h"

namespace drivers {

struct StoredObject {
  stream::DataObject name;
  std::uint64_t bytes = 0;
};
/// Returns nothing if the command log does not have the object.
using ObjectLookup = std::function<std::optional<StoredObject>(core::ObjectId)>;

/// Consecutive blocks of one stream, which are loaded and cached as one.
struct BlockGroup {
  core::ObjectId object{};
  core::StreamId stream{};
  std::span<const stream::BlockInfo> blocks;

  BlockKey key() const { return {object, blocks.front().position}; }
};

enum class LoadReason : std::uint8_t {
  readahead,  // A sequential reader will probably need the blocks.
  planned,    // A running read needs them, but can end without them.
  required,   // A read cannot end without them.
  uncached,   // Background work reads them once.
};

/// Loads blocks and indexes from the store, verifies them, and records damage. Loads wait in one
/// queue, in which neighboring blocks of an object share a request.
///
/// not_found: the object is gone. corrupt: the context names the object and the position.
class BlockLoader {
 public:
  class Load {
   public:
    Load(const ports::asio::any_io_executor& executor, const BlockGroup& group, LoadReason reason);

    /// The caller must keep the load alive.
    ports::Task<core::Result<CachedPtr>> result() { return result_.wait(); }

   private:
    friend class BlockLoader;

    BlockKey key() const { return {object_, blocks_.front().position}; }
    std::uint64_t end() const { return blocks_.back().position + blocks_.back().length; }

    const core::ObjectId object_;
    const core::StreamId stream_;
    const std::vector<stream::BlockInfo> blocks_;
    const LoadReason reason_;
    std::uint64_t bytes_ = 0;
    bool is_urgent_ = false;
    bool is_queued_ = false;
    bool is_alone_ = false;  // It failed in a shared request, perhaps because of a neighbor.
    std::multimap<BlockKey, std::shared_ptr<Load>>::iterator place_;
    ports::SharedResult<core::Result<CachedPtr>> result_;
  };
  using LoadPtr = std::shared_ptr<Load>;

  BlockLoader(ports::asio::any_io_executor executor, ports::ObjectStore& store, ObjectLookup lookup,
              BlockCache& cache, const ReadOptions& options);

  /// Queues the blocks, or joins their load. They enter the cache unless `reason` is `uncached`.
  /// Returns null if they are optional and unread blocks already fill their share of the cache.
  LoadPtr load(const BlockGroup& group, LoadReason reason);

  /// Always asks the store, and does not cache the result.
  ports::Task<core::Result<CachedPtr>> load_index(core::ObjectId object);

  /// Whether a group may have several blocks.
  bool gathers() const { return gatherer_ != nullptr; }
  std::uint64_t readahead_budget() const { return cache_.limit() / 16 * 5; }
  core::Result<StoredObject> look_up(core::ObjectId object) const;

  DamagedObjects& damaged() { return damaged_; }
  const DamagedObjects& damaged() const { return damaged_; }
  BlockReaderStats& stats() { return stats_; }
  const BlockReaderStats& stats() const { return stats_; }

 private:
  struct Request {
    std::vector<LoadPtr> loads;  // Of one object, by position.
    std::uint64_t bytes = 0;
  };
  using Content = ports::CheckedReads::Content;

  void enqueue(const LoadPtr& load);
  void schedule();
  void dispatch();
  LoadPtr next_queued();
  Request take_with_neighbors(const LoadPtr& first);
  ports::Task<void> run(Request request);
  ports::Task<core::Result<Content>> send(const Request& request);
  bool must_confirm(core::ObjectId object, const core::Error& error) const;
  void deliver(const Request& request, const Content& content);
  core::Result<void> verify(const Load& load, std::string_view bytes,
                            std::span<const std::uint32_t> checksums) const;
  void finish(const LoadPtr& load, core::Result<CachedPtr> result, bool had_neighbors);

  ports::asio::any_io_executor executor_;
  ports::ObjectStore& store_;
  ports::CheckedReads* const gatherer_;  // Null unless the store has that interface.
  ObjectLookup lookup_;
  BlockCache& cache_;
  const ReadOptions options_;
  std::map<BlockKey, LoadPtr> shared_;  // The unfinished loads that enter the cache.
  std::multimap<BlockKey, LoadPtr> queued_;
  // The order of `queued_`. These also have loads that have left as a neighbor of another one.
  std::deque<std::weak_ptr<Load>> urgent_;
  std::deque<std::weak_ptr<Load>> later_;
  std::uint64_t optional_bytes_ = 0;  // Of the unfinished loads that began as optional.
  std::size_t running_ = 0;
  std::uint64_t running_bytes_ = 0;
  bool is_scheduled_ = false;
  DamagedObjects damaged_;
  BlockReaderStats stats_;
  std::shared_ptr<void> alive_ = std::make_shared<int>();  // A request can outlive a takeover.
};

}  // namespace drivers
