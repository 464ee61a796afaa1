#include "streams/model/record/record_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/record_reader.h"

namespace stream {
namespace {

constexpr char kMagic = 2;

constexpr std::size_t signed_varint_size(std::size_t value) {
  return core::uvarint_size(core::zigzag(static_cast<std::int64_t>(value)));
}

char* store_signed_varint(char* at, std::size_t value) {
  return core::store_uvarint(at, core::zigzag(static_cast<std::int64_t>(value)));
}

/// Bytes of a record after its length: attributes, timestamp delta (0), null key and count of
/// headers (0) take one each.
std::size_t record_length(std::size_t index, std::size_t value) {
  return 4 + signed_varint_size(index) + signed_varint_size(value) + value;
}

void put_header(std::string& out, std::size_t size, std::size_t records, core::WallMs at_ms) {
  std::array<char, kBatchHeaderSize> header{};
  char* const at = header.data();
  core::store_be(at + kLengthAt, static_cast<std::int32_t>(size - kLengthExcludes));
  at[kMagicAt] = kMagic;
  core::store_be(at + kLastOffsetDeltaAt, static_cast<std::int32_t>(records - 1));
  core::store_be(at + kFirstTimestampAt, at_ms);
  core::store_be(at + kMaxTimestampAt, at_ms);
  core::store_be(at + kProducerIdAt, std::int64_t{-1});
  core::store_be(at + kProducerEpochAt, std::int16_t{-1});
  core::store_be(at + kBaseSequenceAt, std::int32_t{-1});
  core::store_be(at + kRecordCountAt, static_cast<std::int32_t>(records));
  out.append(header.data(), header.size());
}

std::unexpected<core::Error> corrupt(std::string why) {
  return core::fail(core::Errc::corrupt, "record batch: " + std::move(why));
}

void set_time(std::string& batch, std::int16_t type_bit, core::WallMs max_timestamp) {
  CHECK(batch.size() >= kBatchHeaderSize);
  char* const at = batch.data();
  const int others = core::load_be<std::int16_t>(at + kAttributesAt) & ~kAppendTimeBit;
  core::store_be(at + kAttributesAt, static_cast<std::int16_t>(others | type_bit));
  core::store_be(at + kMaxTimestampAt, max_timestamp);
  core::store_be(at + kCrcAt, core::crc32c(std::string_view(batch).substr(kCheckedFrom)));
}

}  // namespace

FramedBatch frame_batch(std::span<const std::string_view> values, core::WallMs at_ms) {
  if (values.empty()) return FramedBatch{};
  std::size_t size = kBatchHeaderSize;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const std::size_t length = record_length(i, values[i].size());
    size += signed_varint_size(length) + length;
  }
  CHECK(size < kMaxBatchSize);

  std::string out;
  out.reserve(size);
  put_header(out, size, values.size(), at_ms);
  for (std::size_t i = 0; i < values.size(); ++i) {
    std::array<char, 3 * core::kMaxUvarint + 3> start;
    char* at = store_signed_varint(start.data(), record_length(i, values[i].size()));
    *at++ = 0;  // Attributes.
    *at++ = 0;  // Timestamp delta.
    at = store_signed_varint(at, i);
    *at++ = 1;  // Length of the key: -1, null.
    at = store_signed_varint(at, values[i].size());
    out.append(start.data(), static_cast<std::size_t>(at - start.data()));
    out.append(values[i]);
    out.push_back(0);  // Headers: none.
  }
  CHECK(out.size() == size);
  const std::uint32_t crc = core::crc32c(std::string_view(out).substr(kCheckedFrom));
  core::store_be(out.data() + kCrcAt, crc);
  return FramedBatch{.bytes = std::move(out), .records = static_cast<std::uint32_t>(values.size())};
}

void set_place(char* batch, core::Offset base, core::Epoch epoch) {
  CHECK(epoch <= kLastStreamEpoch);
  core::store_be(batch + kBaseOffsetAt, base);
  core::store_be(batch + kLeaderEpochAt, static_cast<std::int32_t>(raw(epoch)));
}

void set_place(std::string& batch, core::Offset base, core::Epoch epoch) {
  CHECK(batch.size() >= kBatchHeaderSize);
  set_place(batch.data(), base, epoch);
}

void set_append_time(std::string& batch, core::WallMs at_ms) {
  set_time(batch, kAppendTimeBit, at_ms);
}

void set_create_time(std::string& batch, core::WallMs max_timestamp) {
  set_time(batch, 0, max_timestamp);
}

core::Result<BatchHeader> peek_batch(std::string_view bytes) {
  if (bytes.size() < kBatchHeaderSize) {
    return corrupt(fmt::format("only {} bytes are present, but the header alone needs {}",
                               bytes.size(), kBatchHeaderSize));
  }
  const char* const at = bytes.data();
  if (at[kMagicAt] != kMagic) {
    return corrupt(
        fmt::format("unsupported magic {}, expected {}", int{at[kMagicAt]}, int{kMagic}));
  }
  const std::int64_t size =
      std::int64_t{core::load_be<std::int32_t>(at + kLengthAt)} + std::int64_t{kLengthExcludes};
  if (size < std::int64_t{kBatchHeaderSize} || static_cast<std::size_t>(size) > bytes.size()) {
    return corrupt(fmt::format("invalid length: the header specifies {} bytes, and {} are present",
                               size, bytes.size()));
  }
  const auto base = core::load_be<std::int64_t>(at + kBaseOffsetAt);
  const auto last_delta = core::load_be<std::int32_t>(at + kLastOffsetDeltaAt);
  const auto records = core::load_be<std::int32_t>(at + kRecordCountAt);
  constexpr std::int64_t kLastBase =
      std::numeric_limits<std::int64_t>::max() - (std::int64_t{1} << 31);
  if (base < 0 || base > kLastBase) return corrupt(fmt::format("invalid base offset {}", base));
  if (last_delta < 0 || records < 0 || records - 1 > last_delta) {
    return corrupt(
        fmt::format("record count {} is invalid for last offset delta {}", records, last_delta));
  }
  const auto epoch = core::load_be<std::int32_t>(at + kLeaderEpochAt);
  if (epoch < 0) return corrupt(fmt::format("invalid leader epoch {}", epoch));
  return BatchHeader{
      .base = static_cast<core::Offset>(base),
      .end = static_cast<core::Offset>(base + last_delta + 1),
      .size = static_cast<std::size_t>(size),
      .records = static_cast<std::uint32_t>(records),
      .epoch = core::Epoch{static_cast<std::uint64_t>(epoch)},
      .first_timestamp = core::load_be<std::int64_t>(at + kFirstTimestampAt),
      .max_timestamp = core::load_be<std::int64_t>(at + kMaxTimestampAt),
      .is_compressed = (core::load_be<std::int16_t>(at + kAttributesAt) & kCodecBits) != 0,
      .producer = core::load_be<std::int64_t>(at + kProducerIdAt),
      .producer_epoch = core::load_be<std::int16_t>(at + kProducerEpochAt),
      .first_sequence = core::load_be<std::int32_t>(at + kBaseSequenceAt),
      .attributes = core::load_be<std::int16_t>(at + kAttributesAt)};
}

bool is_same_request(std::string_view one, std::string_view other) {
  CHECK(one.size() >= kBatchHeaderSize && other.size() >= kBatchHeaderSize);
  // Producer, epoch and first sequence lie side by side.
  constexpr std::size_t kClaim = kRecordCountAt - kProducerIdAt;
  return one.substr(kProducerIdAt, kClaim) == other.substr(kProducerIdAt, kClaim) &&
         one.substr(kLastOffsetDeltaAt, 4) == other.substr(kLastOffsetDeltaAt, 4);
}

core::Result<BatchHeader> check_batch(std::string_view bytes) {
  TRY(const BatchHeader header, peek_batch(bytes));
  const std::string_view batch = bytes.substr(0, header.size);
  const auto stored = core::load_be<std::uint32_t>(batch.data() + kCrcAt);
  const std::uint32_t computed = core::crc32c(batch.substr(kCheckedFrom));
  if (stored != computed) {
    return corrupt(
        fmt::format("checksum mismatch (stored {:08x}, computed {:08x})", stored, computed));
  }
  return header;
}

core::Result<BatchHeader> inspect_batch(std::string_view bytes) {
  TRY(const BatchHeader header, check_batch(bytes));
  if (!header.is_compressed) TRY_VOID(inspect_records(header, bytes));
  return header;
}

core::Result<core::WallMs> inspect_records(const BatchHeader& header, std::string_view batch) {
  RecordReader reader(header, batch.substr(0, header.size));
  core::WallMs newest = std::numeric_limits<core::WallMs>::min();
  std::uint32_t count = 0;
  for (Record record; reader.next(record); ++count) {
    newest = std::max(newest, record.timestamp);
    HeaderReader headers(record.headers);
    for (RecordHeader one; headers.next(one);) {
    }
    if (!headers.at_end())
      return corrupt(fmt::format("the headers of record {} are malformed", count));
  }
  if (!reader.ok()) return corrupt(fmt::format("record {} is malformed", count));
  return newest;
}

}  // namespace stream
