#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/metadata.h"

namespace kafka {

struct ProduceRequest {
  struct Partition {
    std::int32_t index = 0;
    std::string_view records;  // Into the request.
  };
  struct Topic {
    std::string_view name;
    std::vector<Partition> partitions;
  };
  std::optional<std::string_view> transactional_id;
  std::int16_t acks = 0;
  std::vector<Topic> topics;
};
core::Result<ProduceRequest> read_produce(std::string_view body, const RequestHeader& header);

/// Who leads a partition now, for a client that came to the wrong node (KIP-951).
struct Leader {
  std::int32_t id = -1;
  std::int32_t epoch = -1;
};

struct ProduceAnswer {
  /// One of a batch's records for which all of it was refused (KIP-467).
  struct RecordError {
    std::int32_t index = 0;
    std::string message;
  };
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::int64_t base_offset = -1;
    std::int64_t log_start = -1;
    std::string message{};
    std::vector<RecordError> rejected{};
    std::optional<Leader> leader{};
    std::int64_t append_time = -1;  // Of all its records; -1: what the client said stays.
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
  std::vector<Broker> leaders;  // Where those are that partitions name.
};
void write_produce(Writer& out, std::int16_t version, const ProduceAnswer& answer);

/// A tagged field's content: where nodes are.
std::string node_endpoints(const std::vector<Broker>& brokers);
std::string current_leader(const Leader& leader);

}  // namespace kafka
