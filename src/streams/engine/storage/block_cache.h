#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "base/core/bytes.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/engine/storage/block_marks.h"
#include "streams/model/object/index.h"

namespace drivers {

struct BlockKey {
  static constexpr std::uint64_t kIndex = ~std::uint64_t{0};

  core::ObjectId object{};
  std::uint64_t position = 0;  // In the object, or kIndex.
  auto operator<=>(const BlockKey&) const = default;
};

/// The memory of one response of the store. Several blocks may share it.
struct BlockBuffer;

/// Verified blocks, or the index of an object.
struct CachedPart {
  /// With an index: all bytes of a small object, which are not verified, or else nothing.
  core::Bytes bytes;
  std::shared_ptr<BlockBuffer> buffer;  // Holds `bytes`.
  std::shared_ptr<const stream::ObjectIndex> index{};
  std::unique_ptr<const BlockMarks> marks{};  // Set once a reader wants a part of the blocks.
};
using CachedPtr = std::shared_ptr<CachedPart>;

/// Holds blocks and indexes. Its limit also covers requests in flight, and evicted blocks that
/// responses still hold. Blocks that wait for their reader are evicted last.
class BlockCache {
 public:
  explicit BlockCache(std::uint64_t limit) : limit_(limit) {}

  /// Counts `bytes` toward the limit for as long as the result exists.
  std::shared_ptr<BlockBuffer> adopt(core::Bytes bytes);
  /// Sets the size of the requests in flight, and makes room for them.
  void reserve(std::uint64_t bytes);

  CachedPtr find(const BlockKey& key);
  /// `is_unread`: the part was loaded before a reader waited for it.
  void insert(const BlockKey& key, CachedPtr part, bool is_unread);
  /// Call when a reader has reached the end of a part. If it was unread, it stays only with `keep`.
  void mark_read(const BlockKey& key, bool keep);

  /// Returns `bytes`, a slice of `part`, for use on any thread. Returns nothing if readers hold
  /// their whole share of the limit.
  std::optional<core::Bytes> lend(const CachedPart& part, const core::Bytes& bytes);
  /// Returns a copy that keeps no block alive, and counts toward the limit while it exists.
  core::Bytes copy(const core::Bytes& bytes);

  /// Call about once a second. Evicts the parts that were not used for a minute, so that a node
  /// does not keep the memory of one large read.
  void expire(core::Time now);

  std::uint64_t limit() const { return limit_; }
  std::uint64_t bytes() const { return usage_->buffers + entry_bytes_; }
  std::uint64_t unread_bytes() const { return unread_bytes_; }

 private:
  friend struct BlockBuffer;

  /// Responses release their buffers on network threads.
  struct Usage {
    std::atomic<std::uint64_t> buffers = 0;
    std::atomic<std::uint64_t> lent = 0;
  };
  struct Loan;
  struct Entry {
    CachedPtr part;
    std::uint64_t bytes = 0;  // Without the buffer.
    bool is_unread = false;
    core::Time used_at{};
    std::list<BlockKey>::iterator age;
  };
  using Entries = std::map<BlockKey, Entry>;

  std::list<BlockKey>& list_of(const Entry& entry) { return entry.is_unread ? unread_ : read_; }
  void set_read(Entry& entry);
  void erase(Entries::iterator found);
  void evict();

  const std::uint64_t limit_;
  const std::shared_ptr<Usage> usage_ = std::make_shared<Usage>();
  Entries entries_;
  std::list<BlockKey> read_;  // Both lists begin with the least recently used part.
  std::list<BlockKey> unread_;
  std::uint64_t entry_bytes_ = 0;
  std::uint64_t unread_bytes_ = 0;
  std::uint64_t reserved_ = 0;
  core::Time now_{};  // Of the last call of expire().
};

}  // namespace drivers
