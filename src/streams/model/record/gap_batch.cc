#include "streams/model/record/gap_batch.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/record_batch.h"

namespace stream {
namespace {

/// Copies the batches only if a gap follows a record. Sets `last_gap` if there is a gap.
void drop_gaps_of(core::Bytes& batches, core::Bytes& last_gap) {
  const std::string_view all = batches.view();
  std::string kept;
  std::size_t after_gap = 0;
  for (std::size_t at = 0; at < all.size();) {
    const auto header = peek_batch(all.substr(at));
    if (!header) break;  // The reader of the batches reports it.
    if (header->records == 0) {
      kept += all.substr(after_gap, at - after_gap);
      last_gap = batches.slice(at, header->size);
      after_gap = at + header->size;
    }
    at += header->size;
  }
  if (after_gap == 0) return;
  batches = kept.empty() ? batches.slice(after_gap)
                         : core::Bytes(std::move(kept.append(all.substr(after_gap))));
}

}  // namespace

void append_gap_batch(std::string& out, core::Offset base, core::Offset end, core::Epoch epoch) {
  CHECK(base < end && end - base <= kMaxGapOffsets);
  std::array<char, kBatchHeaderSize> header{};
  char* const at = header.data();
  set_place(at, base, epoch);
  core::store_be(at + kLengthAt, static_cast<std::int32_t>(kBatchHeaderSize - kLengthExcludes));
  header[kMagicAt] = 2;
  core::store_be(at + kLastOffsetDeltaAt, static_cast<std::int32_t>(end - base - 1));
  core::store_be(at + kFirstTimestampAt, std::int64_t{-1});
  core::store_be(at + kMaxTimestampAt, std::int64_t{-1});
  core::store_be(at + kProducerIdAt, std::int64_t{-1});
  core::store_be(at + kProducerEpochAt, std::int16_t{-1});
  core::store_be(at + kBaseSequenceAt, std::int32_t{-1});
  const std::string_view bytes(at, header.size());
  core::store_be(at + kCrcAt, core::crc32c(bytes.substr(kCheckedFrom)));
  out += bytes;
}

std::size_t record_bytes(const BatchSlice& slice) {
  std::size_t bytes = 0;
  for (std::string_view rest = slice.batches.view(); !rest.empty();) {
    const auto header = peek_batch(rest);
    if (!header) return bytes + rest.size();  // The reader of the slice reports it.
    if (header->base >= slice.end) break;
    if (header->end > slice.first && header->records > 0) bytes += header->size;
    rest.remove_prefix(header->size);
  }
  return bytes;
}

void drop_gaps(std::vector<core::Bytes>& batches) {
  core::Bytes last_gap;
  for (core::Bytes& some : batches) drop_gaps_of(some, last_gap);
  std::erase_if(batches, [](const core::Bytes& some) { return some.empty(); });
  if (batches.empty() && !last_gap.empty()) batches.push_back(std::move(last_gap));
}

bool starts_with_gap(const std::vector<core::Bytes>& batches) {
  if (batches.empty()) return false;
  const auto header = peek_batch(batches.front().view());
  return header && header->records == 0;
}

}  // namespace stream
