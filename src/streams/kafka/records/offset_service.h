#pragma once

#include <chrono>
#include <string>

#include "streams/engine/engine.h"
#include "streams/kafka/api/kafka_connection.h"
#include "streams/kafka/records/request_waits.h"
#include "streams/protocol/kafka/leader_epoch.h"
#include "streams/protocol/kafka/list_offsets.h"

namespace drivers {

/// The time that librdkafka gets to remove a broker before it receives an OffsetForLeaderEpoch
/// error. It can deadlock if it handles both at once (docs/internals/kafka.md).
inline constexpr std::chrono::milliseconds kEpochErrorDelay(250);

/// Finds offsets in partitions, by timestamp or by leader epoch.
class OffsetService {
 public:
  OffsetService(Engine& engine, RequestWaits& waits) : engine_(engine), waits_(waits) {}

  ports::Task<kafka::ListOffsetsAnswer> list_offsets(kafka::ListOffsetsRequest request);
  ports::Task<kafka::LeaderEpochAnswer> leader_epoch(kafka::LeaderEpochRequest request);
  /// Calls leader_epoch(), and delays a connection's first error after each change of the live
  /// nodes by kEpochErrorDelay. librdkafka sends a request for each partition, so a delay of every
  /// error would stall the connection's fetches.
  ports::Task<kafka::LeaderEpochAnswer> leader_epoch_for(KafkaConnection& connection,
                                                         kafka::LeaderEpochRequest request);

 private:
  ports::Task<kafka::ListOffsetsAnswer::Partition> list_offset(
      Engine::Confirmation confirmed, std::string topic,
      kafka::ListOffsetsRequest::Partition wanted, bool is_committed);
  ports::Task<core::Result<kafka::ListOffsetsAnswer::Partition>> offset_at(
      Engine::Confirmation confirmed, std::string name, std::int64_t timestamp, bool is_committed);

  Engine& engine_;
  RequestWaits& waits_;
};

}  // namespace drivers
