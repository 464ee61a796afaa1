#include "streams/model/cleaner/key_index.h"

#include <algorithm>
#include <functional>
#include <limits>

#include "base/core/check.h"
#include "base/core/encoding/fixed.h"

namespace stream {
namespace {

constexpr std::size_t kEntryHeader = 8;
constexpr std::size_t kEntryLengthAt = 4;
constexpr std::size_t kFirstSlots = 16;

// A slot, from its highest bit: 24 bits of the hash, the chunk's number plus 1, and the position.
constexpr int kPositionBits = 16;
constexpr int kPlaceBits = 40;
constexpr std::size_t kChunkBytes = std::size_t{1} << kPositionBits;
constexpr std::uint64_t kPlaceMask = (std::uint64_t{1} << kPlaceBits) - 1;

std::uint64_t make_slot(std::uint64_t hash, std::size_t chunk, std::size_t position) {
  return (hash & ~kPlaceMask) | ((chunk + 1) << kPositionBits) | position;
}

std::size_t chunk_in(std::uint64_t slot) {
  return ((slot & kPlaceMask) >> kPositionBits) - 1;
}

std::size_t position_in(std::uint64_t slot) {
  return slot & (kChunkBytes - 1);
}

std::string_view key_of_entry(const char* entry) {
  return {entry + kEntryHeader, core::load_le<std::uint32_t>(entry + kEntryLengthAt)};
}

}  // namespace

std::uint64_t hash_key(std::string_view key) {
  return std::hash<std::string_view>()(key);
}

bool KeyIndex::put(std::string_view key, core::Offset offset) {
  if (count_ == 0) base_ = offset;
  if (offset - base_ > std::numeric_limits<std::uint32_t>::max()) return false;
  const auto delta = static_cast<std::uint32_t>(offset - base_);
  const std::uint64_t hash = hash_(key);
  if (const std::uint64_t slot = count_ == 0 ? 0 : slots_[slot_of(key, hash)]; slot != 0) {
    core::store_le(chunks_[chunk_in(slot)].data() + position_in(slot), delta);
    return true;
  }
  if (!make_room(kEntryHeader + key.size())) return false;
  std::string& chunk = chunks_.back();
  slots_[slot_of(key, hash)] = make_slot(hash, chunks_.size() - 1, chunk.size());
  core::put_le(chunk, delta);
  core::put_le(chunk, static_cast<std::uint32_t>(key.size()));
  chunk += key;
  count_ += 1;
  CHECK(count_ < slots_.size());  // A search ends only at a free slot.
  return true;
}

std::optional<core::Offset> KeyIndex::find(std::string_view key) const {
  const std::uint64_t slot = count_ == 0 ? 0 : slots_[slot_of(key, hash_(key))];
  if (slot == 0) return std::nullopt;
  return base_ + core::load_le<std::uint32_t>(chunks_[chunk_in(slot)].data() + position_in(slot));
}

/// Returns the key's slot, or the free slot that it would take.
std::size_t KeyIndex::slot_of(std::string_view key, std::uint64_t hash) const {
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t at = hash & mask;; at = (at + 1) & mask) {
    const std::uint64_t slot = slots_[at];
    if (slot == 0) return at;
    const bool has_same_hash = ((slot ^ hash) & ~kPlaceMask) == 0;
    if (has_same_hash && key_at(slot) == key) return at;
  }
}

std::string_view KeyIndex::key_at(std::uint64_t slot) const {
  return key_of_entry(chunks_[chunk_in(slot)].data() + position_in(slot));
}

bool KeyIndex::make_room(std::size_t entry_bytes) {
  const std::size_t usual_chunk = std::min(kChunkBytes, max_bytes_ / 8);
  const bool fits_chunk = !chunks_.empty() && chunks_.back().size() + entry_bytes <= usual_chunk;
  const std::size_t new_chunk = fits_chunk ? 0 : std::max(entry_bytes, usual_chunk);
  const bool needs_slots = (count_ + 1) * 4 > slots_.size() * 3;
  const std::size_t slots = needs_slots ? std::max(kFirstSlots, slots_.size() * 2) : slots_.size();
  const std::size_t total = chunk_bytes_ + new_chunk + slots * sizeof(std::uint64_t);
  if (count_ > 0 && total > max_bytes_) return false;
  if (needs_slots) rebuild(slots);
  if (!fits_chunk) chunks_.emplace_back().reserve(new_chunk);
  chunk_bytes_ += new_chunk;
  return true;
}

/// Frees the old table first, so that the two never take memory together.
void KeyIndex::rebuild(std::size_t slots) {
  slots_ = std::vector<std::uint64_t>();
  slots_.resize(slots);
  for (std::size_t chunk = 0; chunk < chunks_.size(); ++chunk) {
    for (std::size_t position = 0; position < chunks_[chunk].size();) {
      const std::string_view key = key_of_entry(chunks_[chunk].data() + position);
      const std::uint64_t hash = hash_(key);
      slots_[slot_of(key, hash)] = make_slot(hash, chunk, position);
      position += kEntryHeader + key.size();
    }
  }
}

}  // namespace stream
