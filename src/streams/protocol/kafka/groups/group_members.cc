#include "streams/protocol/kafka/groups/group_members.h"

#include "streams/protocol/kafka/groups/owned_text.h"

namespace kafka {

core::Result<JoinGroupRequest> read_join_group(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  JoinGroupRequest request;
  request.group = std::string(in.string("group id"));
  request.session_ms = in.i32("session timeout");
  request.rebalance_ms = header.version >= 1 ? in.i32("rebalance timeout") : request.session_ms;
  request.member = std::string(in.string("member id"));
  if (header.version >= 5) request.instance = owned_text(in.nullable_string("group instance id"));
  request.protocol_type = std::string(in.string("protocol type"));
  const std::size_t protocols = in.array("protocols");
  for (std::size_t i = 0; i < protocols && in.ok(); ++i) {
    std::string name(in.string("protocol name"));
    request.protocols.emplace_back(std::move(name), std::string(in.bytes("protocol metadata")));
    in.end_struct();
  }
  if (header.version >= 8) (void)in.nullable_string("reason");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

std::vector<std::string> subscribed_topics(std::string_view metadata) {
  Reader in(metadata, false);
  (void)in.i16("version");
  std::vector<std::string> topics;
  const std::size_t count = in.array("topics");
  for (std::size_t i = 0; i < count && in.ok(); ++i) topics.emplace_back(in.string("topic name"));
  return in.ok() ? topics : std::vector<std::string>();
}

void write_join_group(Writer& out, std::int16_t version, const JoinGroupAnswer& answer) {
  if (version >= 2) out.i32(0);
  out.i16(static_cast<std::int16_t>(answer.error));
  out.i32(answer.generation);
  if (version >= 7) {
    out.nullable_string(answer.protocol_type);
    out.nullable_string(answer.protocol);
  } else {
    out.string(answer.protocol.value_or(""));
  }
  out.string(answer.leader);
  if (version >= 9) out.boolean(answer.skips_assignment);
  out.string(answer.member);
  out.array(answer.members.size());
  for (const JoinGroupAnswer::Member& member : answer.members) {
    out.string(member.id);
    if (version >= 5) out.nullable_string(member.instance);
    out.bytes(member.metadata);
    out.end_struct();
  }
  out.end_struct();
}

core::Result<SyncGroupRequest> read_sync_group(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  SyncGroupRequest request;
  request.group = std::string(in.string("group id"));
  request.generation = in.i32("generation id");
  request.member = std::string(in.string("member id"));
  if (header.version >= 3) request.instance = owned_text(in.nullable_string("group instance id"));
  if (header.version >= 5) {
    request.protocol_type = owned_text(in.nullable_string("protocol type"));
    request.protocol = owned_text(in.nullable_string("protocol name"));
  }
  const std::size_t assignments = in.array("assignments");
  for (std::size_t i = 0; i < assignments && in.ok(); ++i) {
    std::string member(in.string("assigned member"));
    request.assignments.emplace_back(std::move(member), std::string(in.bytes("assignment")));
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_sync_group(Writer& out, std::int16_t version, const SyncGroupAnswer& answer) {
  if (version >= 1) out.i32(0);
  out.i16(static_cast<std::int16_t>(answer.error));
  if (version >= 5) {
    const bool is_good = answer.error == ErrorCode::none;
    const auto told = [is_good](const std::string& one) {
      return is_good ? std::optional<std::string_view>(one) : std::nullopt;
    };
    out.nullable_string(told(answer.protocol_type));
    out.nullable_string(told(answer.protocol));
  }
  out.bytes(answer.assignment);
  out.end_struct();
}

core::Result<HeartbeatRequest> read_heartbeat(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  HeartbeatRequest request;
  request.group = std::string(in.string("group id"));
  request.generation = in.i32("generation id");
  request.member = std::string(in.string("member id"));
  if (header.version >= 3) request.instance = owned_text(in.nullable_string("group instance id"));
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_heartbeat(Writer& out, std::int16_t version, ErrorCode error) {
  if (version >= 1) out.i32(0);
  out.i16(static_cast<std::int16_t>(error));
  out.end_struct();
}

core::Result<LeaveGroupRequest> read_leave_group(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  LeaveGroupRequest request;
  request.group = std::string(in.string("group id"));
  if (header.version < 3) {
    request.members.push_back({std::string(in.string("member id")), std::nullopt});
  } else {
    const std::size_t members = in.array("members");
    for (std::size_t i = 0; i < members && in.ok(); ++i) {
      LeaveGroupRequest::Member member;
      member.id = std::string(in.string("member id"));
      member.instance = owned_text(in.nullable_string("group instance id"));
      if (header.version >= 5) (void)in.nullable_string("reason");
      in.end_struct();
      request.members.push_back(std::move(member));
    }
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_leave_group(Writer& out, std::int16_t version, const LeaveGroupAnswer& answer) {
  if (version >= 1) out.i32(0);
  ErrorCode error = answer.error;
  if (version < 3 && error == ErrorCode::none && !answer.members.empty()) {
    error = answer.members.front().second;
  }
  out.i16(static_cast<std::int16_t>(error));
  if (version >= 3) {
    out.array(answer.members.size());
    for (const auto& [member, result] : answer.members) {
      out.string(member.id);
      out.nullable_string(member.instance);
      out.i16(static_cast<std::int16_t>(result));
      out.end_struct();
    }
  }
  out.end_struct();
}

}  // namespace kafka
