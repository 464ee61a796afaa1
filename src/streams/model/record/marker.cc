#include "streams/model/record/marker.h"

#include <string>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"

namespace stream {
namespace {

// The record's key: version and kind. Its value: version, and the epoch of a coordinator, of which
// there is none here.
constexpr std::int64_t kKeySize = 4;
constexpr std::int16_t kAbort = 0;
constexpr std::int16_t kCommit = 1;
constexpr std::string_view kValue("\0\0\0\0\0\0", 6);

std::int16_t attributes_of(std::string_view batch) {
  if (batch.size() < kBatchHeaderSize) return 0;
  return core::load_be<std::int16_t>(batch.data() + kAttributesAt);
}

}  // namespace

FramedBatch frame_marker(const Marker& marker, core::WallMs at_ms) {
  const std::string_view value = kValue;
  FramedBatch framed = frame_batch({&value, 1}, at_ms);
  std::string record(3, '\0');  // Attributes, time and offset, both those of the batch.
  record.push_back(static_cast<char>(core::zigzag(kKeySize)));
  core::put_be(record, std::int16_t{0});
  core::put_be(record, marker.commits ? kCommit : kAbort);
  record.push_back(static_cast<char>(core::zigzag(static_cast<std::int64_t>(kValue.size()))));
  record += kValue;
  record.push_back('\0');  // Headers.
  std::string& bytes = framed.bytes;
  bytes.resize(kBatchHeaderSize);  // Only the header is as in any batch: the others have no key.
  bytes.push_back(static_cast<char>(core::zigzag(static_cast<std::int64_t>(record.size()))));
  bytes += record;
  char* const at = bytes.data();
  core::store_be(at + kLengthAt, static_cast<std::int32_t>(bytes.size() - kLengthExcludes));
  core::store_be(at + kAttributesAt, static_cast<std::int16_t>(kTransactionalBit | kControlBit));
  core::store_be(at + kProducerIdAt, marker.producer);
  core::store_be(at + kProducerEpochAt, marker.epoch);
  core::store_be(at + kCrcAt, core::crc32c(std::string_view(bytes).substr(kAttributesAt)));
  return framed;
}

std::optional<Marker> read_marker(std::string_view batch) {
  if ((attributes_of(batch) & kControlBit) == 0) return std::nullopt;
  auto reader = RecordReader::open(batch);
  Record record;
  if (!reader || !reader->next(record) || !record.key ||
      record.key->size() < std::size_t{kKeySize}) {
    return std::nullopt;
  }
  const auto kind = core::load_be<std::int16_t>(record.key->data() + 2);
  if (kind != kAbort && kind != kCommit) return std::nullopt;
  return Marker{core::load_be<std::int64_t>(batch.data() + kProducerIdAt),
                core::load_be<std::int16_t>(batch.data() + kProducerEpochAt), kind == kCommit};
}

bool is_transactional(std::string_view batch) {
  return (attributes_of(batch) & kTransactionalBit) != 0;
}

TransactionStep step_of(std::string_view batch) {
  if (!is_transactional(batch)) return {};
  const bool ends = (attributes_of(batch) & kControlBit) != 0;
  return {ends ? TransactionStep::Kind::ends : TransactionStep::Kind::writes,
          core::load_be<core::Offset>(batch.data())};
}

}  // namespace stream
