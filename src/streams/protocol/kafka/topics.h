#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

struct CreateTopicsRequest {
  struct Topic {
    std::string name;
    std::int32_t partitions = -1;   // -1: as many as the server thinks.
    std::int16_t replication = -1;  // Likewise.
    bool has_assignments = false;
    std::vector<Setting> configs;
  };
  std::vector<Topic> topics;
  bool validate_only = false;
};
core::Result<CreateTopicsRequest> read_create_topics(std::string_view body,
                                                     const RequestHeader& header);

struct TopicOutcome {
  std::string name;
  Uuid id;
  ErrorCode error = ErrorCode::none;
  std::string message;
  std::int32_t partitions = -1;
  std::vector<ConfigEntry> configs{};
};
void write_create_topics(Writer& out, std::int16_t version,
                         const std::vector<TopicOutcome>& outcomes);

struct DeleteTopicsRequest {
  struct Topic {
    std::optional<std::string> name;
    Uuid id;
  };
  std::vector<Topic> topics;
};
core::Result<DeleteTopicsRequest> read_delete_topics(std::string_view body,
                                                     const RequestHeader& header);
void write_delete_topics(Writer& out, std::int16_t version,
                         const std::vector<TopicOutcome>& outcomes);

struct CreatePartitionsRequest {
  struct Topic {
    std::string name;
    std::int32_t count = 0;
    bool has_assignments = false;
  };
  std::vector<Topic> topics;
  bool validate_only = false;
};
core::Result<CreatePartitionsRequest> read_create_partitions(std::string_view body,
                                                             const RequestHeader& header);
void write_create_partitions(Writer& out, const std::vector<TopicOutcome>& outcomes);

struct DeleteRecordsRequest {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;  // -1: all there is.
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
core::Result<DeleteRecordsRequest> read_delete_records(std::string_view body,
                                                       const RequestHeader& header);
struct DeleteRecordsAnswer {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t low_watermark = -1;
    ErrorCode error = ErrorCode::none;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
void write_delete_records(Writer& out, const DeleteRecordsAnswer& answer);

}  // namespace kafka
