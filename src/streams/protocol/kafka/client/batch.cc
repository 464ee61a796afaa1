#include "streams/protocol/kafka/client/batch.h"

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/protocol/kafka/wire.h"

namespace kafka {
namespace {

constexpr std::int8_t kMagic = 2;
constexpr std::int16_t kTransactional = 1 << 4;
constexpr std::int32_t kBeforeChecksum = 9;  // Of what the length counts: epoch, magic, checksum.

void put_signed(std::string& out, std::int64_t value) {
  core::put_uvarint(out, core::zigzag(value));
}

void put_field(std::string& out, const std::optional<std::string_view>& field) {
  put_signed(out, field ? static_cast<std::int64_t>(field->size()) : -1);
  if (field) out += *field;
}

/// MurmurHash2, with the seed of Kafka's clients.
std::uint32_t murmur2(std::string_view bytes) {
  constexpr std::uint32_t kMix = 0x5bd1e995;
  std::uint32_t hash = 0x9747b28c ^ static_cast<std::uint32_t>(bytes.size());
  for (; bytes.size() >= 4; bytes.remove_prefix(4)) {
    auto word = core::load_le<std::uint32_t>(bytes.data());
    word *= kMix;
    word ^= word >> 24;
    hash = (hash * kMix) ^ (word * kMix);
  }
  if (!bytes.empty()) {
    for (std::size_t i = bytes.size(); i-- > 0;) {
      hash ^= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    }
    hash *= kMix;
  }
  hash ^= hash >> 13;
  hash *= kMix;
  return hash ^ (hash >> 15);
}

}  // namespace

std::string frame_records(std::span<const KeyedValue> records, const ProducerPlace& producer,
                          core::WallMs at_ms) {
  const auto count = static_cast<std::int32_t>(records.size());
  Writer checked(false);
  // Not compressed, the times are the producer's.
  checked.i16(producer.is_in_transaction ? kTransactional : std::int16_t{0});
  checked.i32(count - 1);
  checked.i64(at_ms);
  checked.i64(at_ms);
  checked.i64(producer.id);
  checked.i16(producer.epoch);
  checked.i32(producer.sequence);
  checked.i32(count);
  std::string body = checked.take();
  std::string record;
  for (std::int64_t index = 0; const KeyedValue& one : records) {
    record.assign(2, '\0');  // Attributes, and no difference to the batch's time.
    put_signed(record, index++);
    put_field(record, one.key);
    put_field(record, one.value);
    record.push_back('\0');  // No headers.
    put_signed(body, static_cast<std::int64_t>(record.size()));
    body += record;
  }
  Writer batch(false);
  batch.i64(0);  // Where it begins is the server's to say.
  batch.i32(kBeforeChecksum + static_cast<std::int32_t>(body.size()));
  batch.i32(-1);
  batch.i8(kMagic);
  batch.number(core::crc32c(body));
  return batch.take() + body;
}

std::int32_t partition_of_key(std::string_view key, std::int32_t count) {
  return static_cast<std::int32_t>(murmur2(key) & 0x7fffffff) % count;
}

}  // namespace kafka
