#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

struct JoinGroupRequest {
  std::string group;
  std::int32_t session_ms = 0;
  std::int32_t rebalance_ms = 0;
  std::string member;
  std::optional<std::string> instance;
  std::string protocol_type;
  std::vector<std::pair<std::string, std::string>> protocols;
};
core::Result<JoinGroupRequest> read_join_group(std::string_view body, const RequestHeader& header);

/// The topics that a member of consumers wants, by what it says of itself; none if it is of another
/// kind, whose words only its own sort understands.
std::vector<std::string> subscribed_topics(std::string_view metadata);

struct JoinGroupAnswer {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string metadata;
  };
  ErrorCode error = ErrorCode::none;
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skips_assignment = false;
  std::string member;
  std::vector<Member> members;  // The leader alone is told.
};
void write_join_group(Writer& out, std::int16_t version, const JoinGroupAnswer& answer);

struct SyncGroupRequest {
  std::string group;
  std::int32_t generation = 0;
  std::string member;
  std::optional<std::string> instance;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::vector<std::pair<std::string, std::string>> assignments;  // By member.
};
core::Result<SyncGroupRequest> read_sync_group(std::string_view body, const RequestHeader& header);

struct SyncGroupAnswer {
  ErrorCode error = ErrorCode::none;
  std::string protocol_type;
  std::string protocol;
  std::string assignment;
};
void write_sync_group(Writer& out, std::int16_t version, const SyncGroupAnswer& answer);

struct HeartbeatRequest {
  std::string group;
  std::int32_t generation = 0;
  std::string member;
  std::optional<std::string> instance;
};
core::Result<HeartbeatRequest> read_heartbeat(std::string_view body, const RequestHeader& header);
void write_heartbeat(Writer& out, std::int16_t version, ErrorCode error);

struct LeaveGroupRequest {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
  };
  std::string group;
  std::vector<Member> members;
};
core::Result<LeaveGroupRequest> read_leave_group(std::string_view body,
                                                 const RequestHeader& header);

struct LeaveGroupAnswer {
  ErrorCode error = ErrorCode::none;
  std::vector<std::pair<LeaveGroupRequest::Member, ErrorCode>> members;
};
void write_leave_group(Writer& out, std::int16_t version, const LeaveGroupAnswer& answer);

}  // namespace kafka
