#pragma once

#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

struct MetadataRequest {
  struct Topic {
    Uuid id;  // Zero: asked by name.
    std::optional<std::string> name;
    bool may_create = true;  // Its sender may have it made.
  };
  std::optional<std::vector<Topic>> topics;  // None: all of them.
  bool may_create = true;
  // Whether it is to be told what its sender may do, as everywhere.
  bool wants_cluster_operations = false;
  bool wants_topic_operations = false;
};
core::Result<MetadataRequest> read_metadata(std::string_view body, const RequestHeader& header);

/// Nobody asked what the sender may do; else each operation is a bit, by its number.
inline constexpr std::int32_t kNoOperations = std::numeric_limits<std::int32_t>::min();

/// Where a node takes Kafka's connections.
struct Broker {
  std::int32_t id = 0;
  std::string host;
  std::int32_t port = 0;
  bool operator==(const Broker&) const = default;
};

struct MetadataAnswer {
  struct Partition {
    ErrorCode error = ErrorCode::none;
    std::int32_t index = 0;
    std::int32_t leader = -1;
    std::int32_t leader_epoch = -1;
  };
  struct Topic {
    ErrorCode error = ErrorCode::none;
    std::optional<std::string> name;
    Uuid id;
    bool is_internal = false;
    std::vector<Partition> partitions;
    std::int32_t operations = kNoOperations;
  };
  std::vector<Broker> brokers;
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<Topic> topics;
  std::int32_t operations = kNoOperations;
};
void write_metadata(Writer& out, std::int16_t version, const MetadataAnswer& answer);

}  // namespace kafka
