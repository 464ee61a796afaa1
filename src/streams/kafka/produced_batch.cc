#include "streams/kafka/produced_batch.h"

#include <utility>

#include "streams/model/record/plain_batch.h"
#include "streams/model/record/repair_batch.h"

namespace drivers {

using kafka::ErrorCode;

namespace {

constexpr std::int16_t kZstdFrom = 7;
constexpr std::int16_t kZstd = 4;

/// Ignores a LogAppendTime bit, which would hide the timestamps in the records.
core::Result<core::WallMs> inspect_create_times(std::string_view plain) {
  TRY(stream::BatchHeader header, stream::peek_batch(plain));
  header.attributes = static_cast<std::int16_t>(header.attributes & ~stream::kAppendTimeBit);
  return stream::inspect_records(header, plain);
}

/// Checks the records in one pass, and corrects the fields that Kafka's broker recomputes: the
/// maximum timestamp, the timestamp type and the records' offset deltas.
core::Result<void> check_and_repair(ProducedBatch& batch, std::size_t max_batch) {
  TRY(const stream::PlainBatch plain, stream::PlainBatch::open(batch.bytes));
  auto newest = inspect_create_times(plain.bytes());
  if (!newest) {
    auto renumbered = stream::renumber_records(plain.bytes());
    if (!renumbered) return std::unexpected<core::Error>(std::move(newest).error());
    TRY(newest, inspect_create_times(*renumbered));
    if (renumbered->size() > max_batch) {
      return core::fail(core::Errc::limit,
                        "a batch with wrong offset deltas is stored uncompressed and then has " +
                            std::to_string(renumbered->size()) + " bytes, but the limit is " +
                            std::to_string(max_batch));
    }
    batch.bytes = std::move(*renumbered);
  }
  const bool claims_append_time = (batch.header.attributes & stream::kAppendTimeBit) != 0;
  if (claims_append_time || *newest != batch.header.max_timestamp) {
    stream::set_create_time(batch.bytes, *newest);
  }
  return {};
}

}  // namespace

ProducedBatch check_produced(std::string topic, std::int32_t partition, std::string_view records,
                             std::int16_t version, std::size_t max_batch) {
  ProducedBatch batch;
  batch.topic = std::move(topic);
  batch.partition = partition;
  const auto refuse = [&batch](ErrorCode error, std::string why) {
    batch.error = error;
    batch.message = std::move(why);
  };
  if (records.size() > max_batch) {
    refuse(ErrorCode::message_too_large, "the batch has " + std::to_string(records.size()) +
                                             " bytes, but the limit is " +
                                             std::to_string(max_batch) + " (--max-body-bytes)");
    return batch;
  }
  if (records.size() < stream::kBatchHeaderSize) {
    refuse(ErrorCode::invalid_record, "the record data is shorter than a batch header");
    return batch;
  }
  batch.bytes = std::string(records);
  stream::set_place(batch.bytes, 0, core::Epoch{});  // Outside of its checksum, and ours to set.
  const auto header = stream::check_batch(batch.bytes);
  if (!header) {
    // What was damaged on its way is worth sending again; what makes no sense never will be.
    const bool is_damaged = stream::peek_batch(batch.bytes).has_value();
    refuse(is_damaged ? ErrorCode::corrupt_message : ErrorCode::invalid_record,
           header.error().context);
    return batch;
  }
  batch.header = *header;
  const bool counts = header->producer >= 0;
  if (header->size != records.size()) {
    refuse(ErrorCode::invalid_record, "a request must contain exactly one batch per partition");
  } else if (header->end - header->base != header->records) {
    refuse(ErrorCode::invalid_record,
           "the batch's record count does not match its last offset delta");
  } else if ((header->attributes & stream::kControlBit) != 0) {
    refuse(ErrorCode::invalid_record, "clients must not write control batches");
  } else if ((header->attributes & stream::kTransactionalBit) != 0 && !counts) {
    refuse(ErrorCode::invalid_record, "a transactional batch must have a producer ID");
  } else if (counts && (header->first_sequence < 0 || header->producer_epoch < 0)) {
    refuse(ErrorCode::invalid_record,
           "a batch with a producer ID must have a non-negative producer epoch and base sequence");
  } else if ((header->attributes & stream::kCodecBits) == kZstd && version < kZstdFrom) {
    refuse(ErrorCode::unsupported_compression_type,
           "zstd compression requires Produce version 7 or later");
  } else if ((header->attributes & stream::kCodecBits) > kZstd) {
    refuse(ErrorCode::unsupported_compression_type, "the batch uses an unknown compression codec");
  } else {
    // Whoever reads them unpacks them, and none of them can do anything about what is wrong.
    const auto inside = check_and_repair(batch, max_batch);
    if (!inside) {
      const bool is_large = inside.error().code == core::Errc::limit;
      refuse(is_large ? ErrorCode::message_too_large : ErrorCode::invalid_record,
             inside.error().context);
    }
  }
  return batch;
}

}  // namespace drivers
