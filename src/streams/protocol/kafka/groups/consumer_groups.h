#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/groups/group_admin.h"

namespace kafka {

// Groups whose partitions the server shares out (KIP-848): ConsumerGroupHeartbeat and
// ConsumerGroupDescribe.

struct IdentifiedPartitions {
  Uuid topic;
  std::vector<std::int32_t> partitions;
  bool operator==(const IdentifiedPartitions&) const = default;
};

struct ConsumerHeartbeatRequest {
  std::string group;
  std::string member;
  std::int32_t epoch = 0;  // 0: it joins. Negative: it leaves.
  // Of these, what has changed.
  std::optional<std::string> instance{};
  std::optional<std::int32_t> rebalance_ms{};
  std::optional<std::vector<std::string>> topics{};
  std::optional<std::string> pattern{};
  std::optional<std::string> assignor{};
  std::optional<std::vector<IdentifiedPartitions>> owned{};
  /// Not from the client: names that the pattern may find begin with one of these.
  std::vector<std::string> readable{""};
};
core::Result<ConsumerHeartbeatRequest> read_consumer_heartbeat(std::string_view body,
                                                               const RequestHeader& header);

struct ConsumerHeartbeatAnswer {
  ErrorCode error = ErrorCode::none;
  std::string message{};
  std::string member{};
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<std::vector<IdentifiedPartitions>> assigned{};  // None: as before.
};
void write_consumer_heartbeat(Writer& out, const ConsumerHeartbeatAnswer& answer);

struct DescribedConsumerGroup {
  struct Partitions {
    Uuid topic;
    std::string name;
    std::vector<std::int32_t> partitions;
  };
  struct Member {
    std::string id;
    std::optional<std::string> instance{};
    std::int32_t epoch = 0;
    std::string client_id{};
    std::string client_host{};
    std::vector<std::string> topics{};
    std::optional<std::string> pattern{};
    std::vector<Partitions> assigned{};
    std::vector<Partitions> target{};
  };
  ErrorCode error = ErrorCode::none;
  std::string message{};
  std::string id;
  std::string state{};
  std::int32_t epoch = 0;
  std::string assignor{};
  std::vector<Member> members{};
  std::int32_t operations = kNoOperations;
};
core::Result<GroupNames> read_describe_consumers(std::string_view body,
                                                 const RequestHeader& header);
void write_describe_consumers(Writer& out, std::int16_t version,
                              const std::vector<DescribedConsumerGroup>& groups);

}  // namespace kafka
