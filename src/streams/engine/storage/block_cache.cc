#include "streams/engine/storage/block_cache.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace drivers {
namespace {

constexpr core::Time kUnusedPartLifetime = std::chrono::minutes(1);
// After this long the reader has probably left, and its blocks must not limit other readers.
constexpr core::Time kUnreadPartLifetime = std::chrono::seconds(5);
constexpr std::uint64_t kCacheEntryBytes = 256;
// Even with a tiny cache, a few readers get whole blocks.
constexpr std::uint64_t kMinLendableBytes = 8u << 20;

std::uint64_t entry_bytes_of(const CachedPart& part) {
  std::uint64_t bytes = kCacheEntryBytes;
  if (!part.index) return bytes;
  for (const stream::ObjectStream& one : part.index->streams()) {
    bytes += sizeof one + one.producers.size() + one.block_count * sizeof(stream::BlockInfo);
  }
  return bytes;
}

}  // namespace

struct BlockBuffer {
  BlockBuffer(core::Bytes content, std::shared_ptr<BlockCache::Usage> counters)
      : bytes(std::move(content)), usage(std::move(counters)) {
    usage->buffers += bytes.size();
  }
  BlockBuffer(const BlockBuffer&) = delete;
  BlockBuffer& operator=(const BlockBuffer&) = delete;
  ~BlockBuffer() { usage->buffers -= bytes.size(); }

  const core::Bytes bytes;
  const std::shared_ptr<BlockCache::Usage> usage;
  std::weak_ptr<const void> loan;
};

/// All readers of a buffer share one loan.
struct BlockCache::Loan {
  explicit Loan(std::shared_ptr<BlockBuffer> lent) : buffer(std::move(lent)) {
    buffer->usage->lent += buffer->bytes.size();
  }
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;
  ~Loan() { buffer->usage->lent -= buffer->bytes.size(); }

  const std::shared_ptr<BlockBuffer> buffer;
};

std::shared_ptr<BlockBuffer> BlockCache::adopt(core::Bytes bytes) {
  return std::make_shared<BlockBuffer>(std::move(bytes), usage_);
}

core::Bytes BlockCache::copy(const core::Bytes& bytes) {
  const std::shared_ptr<BlockBuffer> buffer = adopt(core::Bytes(std::string(bytes.view())));
  evict();
  return {buffer, buffer->bytes.view()};
}

void BlockCache::reserve(std::uint64_t bytes) {
  reserved_ = bytes;
  evict();
}

CachedPtr BlockCache::find(const BlockKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  Entry& entry = found->second;
  list_of(entry).splice(list_of(entry).end(), list_of(entry), entry.age);
  entry.used_at = now_;
  return entry.part;
}

void BlockCache::insert(const BlockKey& key, CachedPtr part, bool is_unread) {
  const auto [found, is_new] = entries_.try_emplace(key);
  if (!is_new) return;
  Entry& entry = found->second;
  entry.bytes = entry_bytes_of(*part);
  entry.part = std::move(part);
  entry.is_unread = is_unread;
  entry.used_at = now_;
  entry.age = list_of(entry).insert(list_of(entry).end(), key);
  entry_bytes_ += entry.bytes;
  if (is_unread) unread_bytes_ += entry.part->bytes.size();
  evict();
}

void BlockCache::mark_read(const BlockKey& key, bool keep) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || !found->second.is_unread) return;
  keep ? set_read(found->second) : erase(found);
}

std::optional<core::Bytes> BlockCache::lend(const CachedPart& part, const core::Bytes& bytes) {
  std::shared_ptr<const void> loan = part.buffer->loan.lock();
  if (!loan) {
    if (usage_->lent >= std::max(limit_ / 8 * 3, kMinLendableBytes)) return std::nullopt;
    loan = std::make_shared<Loan>(part.buffer);
    part.buffer->loan = loan;
  }
  return core::Bytes(std::move(loan), bytes.view());
}

void BlockCache::expire(core::Time now) {
  now_ = now;
  while (!unread_.empty()) {
    Entry& oldest = entries_.find(unread_.front())->second;
    if (oldest.used_at >= now - kUnreadPartLifetime) break;
    set_read(oldest);
  }
  while (!read_.empty()) {
    const auto oldest = entries_.find(read_.front());
    if (oldest->second.used_at >= now - kUnusedPartLifetime) break;
    erase(oldest);
  }
}

void BlockCache::set_read(Entry& entry) {
  unread_bytes_ -= entry.part->bytes.size();
  read_.splice(read_.end(), unread_, entry.age);
  entry.is_unread = false;
}

void BlockCache::erase(Entries::iterator found) {
  const Entry& entry = found->second;
  if (entry.is_unread) unread_bytes_ -= entry.part->bytes.size();
  entry_bytes_ -= entry.bytes;
  list_of(entry).erase(entry.age);
  entries_.erase(found);
}

void BlockCache::evict() {
  while (bytes() + reserved_ > limit_ && entries_.size() > 1) {
    erase(entries_.find(read_.empty() ? unread_.front() : read_.front()));
  }
}

}  // namespace drivers
