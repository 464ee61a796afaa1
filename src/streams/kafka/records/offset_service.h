#pragma once

#include <string>

#include "streams/engine/engine.h"
#include "streams/engine/read/time_search.h"
#include "streams/kafka/records/request_waits.h"
#include "streams/protocol/kafka/leader_epoch.h"
#include "streams/protocol/kafka/list_offsets.h"

namespace drivers {

/// Finds offsets in partitions, by timestamp or by leader epoch.
class OffsetService {
 public:
  OffsetService(Engine& engine, RequestWaits& waits)
      : engine_(engine), waits_(waits), times_(engine) {}

  ports::Task<kafka::ListOffsetsAnswer> list_offsets(kafka::ListOffsetsRequest request);
  ports::Task<kafka::LeaderEpochAnswer> leader_epoch(kafka::LeaderEpochRequest request);

 private:
  ports::Task<kafka::ListOffsetsAnswer::Partition> list_offset(
      Engine::Confirmation confirmed, std::string topic,
      kafka::ListOffsetsRequest::Partition wanted, bool is_committed);
  ports::Task<core::Result<kafka::ListOffsetsAnswer::Partition>> offset_at(
      Engine::Confirmation confirmed, std::string name, std::int64_t timestamp, bool is_committed);

  Engine& engine_;
  RequestWaits& waits_;
  TimeSearch times_;
};

}  // namespace drivers
