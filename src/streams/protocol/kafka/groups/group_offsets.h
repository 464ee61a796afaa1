#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/topic_partitions.h"

namespace kafka {

struct OffsetCommitRequest {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::int32_t leader_epoch = -1;
    std::string metadata;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::string group;
  std::int32_t generation = -1;
  std::string member;
  std::optional<std::string> instance;
  std::vector<Topic> topics;
};
core::Result<OffsetCommitRequest> read_offset_commit(std::string_view body,
                                                     const RequestHeader& header);

struct OffsetCommitAnswer {
  struct Topic {
    std::string name;
    std::vector<std::pair<std::int32_t, ErrorCode>> partitions;
  };
  std::vector<Topic> topics;
};
void write_offset_commit(Writer& out, std::int16_t version, const OffsetCommitAnswer& answer);

// What commits in a transaction have in common with them. `has_epochs`: of leaders.
std::vector<OffsetCommitRequest::Topic> read_positions(Reader& in, bool has_epochs);
void write_outcomes(Writer& out, const std::vector<OffsetCommitAnswer::Topic>& topics);

struct OffsetDeleteRequest {
  std::string group;
  std::vector<TopicPartitions> topics;
};
core::Result<OffsetDeleteRequest> read_offset_delete(std::string_view body,
                                                     const RequestHeader& header);

struct OffsetDeleteAnswer {
  ErrorCode error = ErrorCode::none;  // Of the group; then no topics are told of.
  std::vector<OffsetCommitAnswer::Topic> topics;
};
void write_offset_delete(Writer& out, const OffsetDeleteAnswer& answer);

struct OffsetFetchRequest {
  using Topic = TopicPartitions;
  struct Group {
    std::string id;
    std::optional<std::vector<Topic>> topics;  // None: all there are.
    std::string member{};                      // Who asks, if it is a member, and its epoch.
    std::int32_t epoch = -1;
  };
  std::vector<Group> groups;  // One before version 8.
  bool wants_stable = false;  // None that a transaction is about to change.
};
core::Result<OffsetFetchRequest> read_offset_fetch(std::string_view body,
                                                   const RequestHeader& header);

struct OffsetFetchAnswer {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = -1;  // Nothing was committed.
    std::int32_t leader_epoch = -1;
    std::string metadata;
    ErrorCode error = ErrorCode::none;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  struct Group {
    std::string id;
    std::vector<Topic> topics;
    ErrorCode error = ErrorCode::none;
  };
  std::vector<Group> groups;
};
void write_offset_fetch(Writer& out, std::int16_t version, const OffsetFetchAnswer& answer);

}  // namespace kafka
