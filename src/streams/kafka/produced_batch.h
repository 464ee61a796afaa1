#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "streams/model/record/record_batch.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/produce.h"

namespace drivers {

/// A batch that a producer sent, judged on the connection's thread.
struct ProducedBatch {
  std::string topic;
  std::int32_t partition = 0;
  kafka::ErrorCode error = kafka::ErrorCode::none;  // It is no good...
  std::string message;                              // ...because.
  std::string bytes;                                // To be stored: as sent, with corrections.
  stream::BatchHeader header{};                     // As sent.
  std::vector<kafka::ProduceAnswer::RecordError> rejected{};  // The records that caused `error`.
};

/// What a producer sent for one partition, looked at: one whole batch of records, as the protocol
/// wants it of a client. Nothing is taken that a reader could not read. The maximum timestamp,
/// the timestamp type and the offset deltas are corrected from the records.
ProducedBatch check_produced(std::string topic, std::int32_t partition, std::string_view records,
                             std::int16_t version, std::size_t max_batch);

/// A Produce request whose batches have been through check_produced().
struct CheckedProduce {
  std::vector<ProducedBatch> batches;
  std::int16_t acks = 0;
};

}  // namespace drivers
