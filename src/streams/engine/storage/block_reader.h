#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/signal.h"
#include "streams/engine/engine_status.h"
#include "streams/engine/storage/block_marks.h"
#include "streams/engine/storage/damaged_objects.h"
#include "streams/model/object/index.h"
#include "streams/model/request.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Who made the object of that id; none if the command log does not know it (any more).
using ObjectLookup = std::function<std::optional<stream::DataObject>(core::ObjectId)>;

/// Reads records out of data objects through two bounded caches, indexes and blocks. Each block is
/// checked against its checksum when it is fetched. A sequential reader finds the next blocks being
/// fetched already.
class BlockReader {
 public:
  BlockReader(ports::asio::any_io_executor executor, ports::ObjectStore& store, ObjectLookup lookup,
              std::size_t cache_bytes, std::size_t readahead_blocks);

  /// Records of `id` from `from` up to `until`, all of which `extent` must hold; about `max_bytes`
  /// of them, at least one batch.
  ///
  /// not_found: the object is gone (compacted away: look at the view again). corrupt: names the
  /// object and the position.
  ports::Task<core::Result<std::vector<stream::BatchSlice>>> read(core::StreamId id,
                                                                  stream::Extent extent,
                                                                  core::Offset from,
                                                                  core::Offset until,
                                                                  std::size_t max_bytes);

  /// Returns the whole block that holds the record `from` of `id`, and leaves the block cache as it
  /// is. For background work that reads each block once. Errors are those of read().
  ports::Task<core::Result<stream::BatchSlice>> read_uncached(core::StreamId id,
                                                              core::ObjectId object,
                                                              core::Offset from);

  ports::Task<core::Result<std::shared_ptr<const stream::ObjectIndex>>> index(
      core::ObjectId object);

  std::uint64_t cached_bytes() const { return bytes_; }

  /// To be called now and then: lets go of what nobody has read for a minute. A node that once
  /// served a large read must not hold that memory for ever.
  void forget_unread(core::Time now);

  /// Reads a block from the store, even if it is cached, and updates damaged().
  ports::Task<core::Result<core::Bytes>> read_block(core::ObjectId object, StreamBlock wanted);
  /// Reads the parts of an object that damaged() lists, until one of them fails again.
  ports::Task<void> recheck(core::ObjectId object);

  DamagedObjects& damaged() { return damaged_; }
  const DamagedObjects& damaged() const { return damaged_; }
  const BlockReaderStats& stats() const { return stats_; }

 private:
  struct Key {
    core::ObjectId object{};
    std::uint64_t position = 0;  // kIndex: the index.
    auto operator<=>(const Key&) const = default;
  };
  struct Held {
    core::Bytes block;
    std::shared_ptr<const stream::ObjectIndex> index;
    std::uint64_t bytes = 0;
    core::Time read_at{};
    std::list<Key>::iterator age;
    std::unique_ptr<const BlockMarks> marks{};  // Once somebody wanted a part of the block.
  };
  struct Fetch {
    explicit Fetch(ports::asio::any_io_executor executor) : done(std::move(executor)) {}
    ports::Signal done;
    bool is_done = false;
    core::Result<core::Bytes> block;
    core::Result<std::shared_ptr<const stream::ObjectIndex>> index;
  };
  static constexpr std::uint64_t kIndex = ~std::uint64_t{0};

  ports::Task<core::Result<core::Bytes>> block(core::ObjectId object, StreamBlock wanted);
  tl::unexpected<core::Error> no_block(core::ObjectId object, core::StreamId id,
                                       core::Offset offset) const;
  void narrow(const Key& key, std::size_t max_bytes, stream::BatchSlice& slice);
  std::shared_ptr<Fetch> start_block(core::ObjectId object, const StreamBlock& wanted);
  ports::Task<void> fetch_block(core::ObjectId object, StreamBlock wanted,
                                std::shared_ptr<Fetch> fetch);
  ports::Task<void> fetch_index(core::ObjectId object, std::shared_ptr<Fetch> fetch);
  ports::Task<core::Result<std::shared_ptr<const stream::ObjectIndex>>> load_index(
      core::ObjectId object);
  core::Result<stream::DataObject> look_up(core::ObjectId object) const;
  ports::Task<void> note(core::ObjectId object, DamagedObjects::Part part, core::Error* failure);
  ports::Task<core::Result<core::Bytes>> load_block(core::ObjectId object, stream::BlockInfo info);
  Held* find(const Key& key);
  void hold(const Key& key, Held held);
  void drop_oldest();

  ports::asio::any_io_executor executor_;
  ports::ObjectStore& store_;
  ObjectLookup lookup_;
  std::size_t limit_;
  std::size_t readahead_;
  std::map<Key, Held> held_;
  std::list<Key> by_age_;  // Least recently used first.
  std::map<Key, std::shared_ptr<Fetch>> fetches_;
  std::uint64_t bytes_ = 0;
  core::Time now_{};  // When forget_unread was called last.
  DamagedObjects damaged_;
  BlockReaderStats stats_;
};

}  // namespace drivers
