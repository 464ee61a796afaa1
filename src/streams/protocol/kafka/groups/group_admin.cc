#include "streams/protocol/kafka/groups/group_admin.h"

namespace kafka {

core::Result<FindCoordinatorRequest> read_find_coordinator(std::string_view body,
                                                           const RequestHeader& header) {
  Reader in = request_reader(body, header);
  FindCoordinatorRequest request;
  if (header.version < 4) request.keys.emplace_back(in.string("key"));
  if (header.version >= 1) request.kind = in.i8("key type");
  if (header.version >= 4) {
    const std::size_t keys = in.array("keys");
    for (std::size_t i = 0; i < keys && in.ok(); ++i) request.keys.emplace_back(in.string("key"));
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_find_coordinator(Writer& out, std::int16_t version,
                            const std::vector<Coordinator>& found) {
  const auto message = [](const Coordinator& one) {
    return one.message.empty() ? std::nullopt : std::optional<std::string_view>(one.message);
  };
  if (version >= 1) out.i32(0);
  if (version >= 4) {
    out.array(found.size());
    for (const Coordinator& one : found) {
      out.string(one.key);
      out.i32(one.node.id);
      out.string(one.node.host);
      out.i32(one.node.port);
      out.i16(static_cast<std::int16_t>(one.error));
      out.nullable_string(message(one));
      out.end_struct();
    }
  } else {
    const Coordinator& one = found.front();
    out.i16(static_cast<std::int16_t>(one.error));
    if (version >= 1) out.nullable_string(message(one));
    out.i32(one.node.id);
    out.string(one.node.host);
    out.i32(one.node.port);
  }
  out.end_struct();
}

GroupNames read_group_names(Reader& in) {
  GroupNames request;
  const std::size_t groups = in.array("groups");
  for (std::size_t i = 0; i < groups && in.ok(); ++i) {
    request.groups.emplace_back(in.string("group id"));
  }
  return request;
}

core::Result<GroupNames> read_describe_groups(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  GroupNames request = read_group_names(in);
  if (header.version >= 3) request.wants_operations = in.boolean("include authorized operations");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_groups(Writer& out, std::int16_t version,
                           const std::vector<DescribedGroup>& groups) {
  if (version >= 1) out.i32(0);
  out.array(groups.size());
  for (const DescribedGroup& group : groups) {
    out.i16(static_cast<std::int16_t>(group.error));
    out.string(group.id);
    out.string(group.state);
    out.string(group.protocol_type);
    out.string(group.protocol);
    out.array(group.members.size());
    for (const DescribedGroup::Member& member : group.members) {
      out.string(member.id);
      if (version >= 4) out.nullable_string(member.instance);
      out.string(member.client_id);
      out.string(member.client_host);
      out.bytes(member.metadata);
      out.bytes(member.assignment);
      out.end_struct();
    }
    if (version >= 3) out.i32(group.operations);
    out.end_struct();
  }
  out.end_struct();
}

core::Result<ListGroupsRequest> read_list_groups(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ListGroupsRequest request;
  const auto read = [&in](std::vector<std::string>& names, const char* field) {
    const std::size_t count = in.array(field);
    for (std::size_t i = 0; i < count && in.ok(); ++i) names.emplace_back(in.string(field));
  };
  if (header.version >= 4) read(request.states, "states");
  if (header.version >= 5) read(request.types, "types");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_list_groups(Writer& out, std::int16_t version, const ListedGroups& listed) {
  if (version >= 1) out.i32(0);
  out.i16(static_cast<std::int16_t>(listed.error));
  out.array(listed.groups.size());
  for (const ListedGroup& group : listed.groups) {
    out.string(group.id);
    out.string(group.protocol_type);
    if (version >= 4) out.string(group.state);
    if (version >= 5) out.string(group.type);
    out.end_struct();
  }
  out.end_struct();
}

core::Result<GroupNames> read_delete_groups(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  GroupNames request = read_group_names(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_delete_groups(Writer& out, const std::vector<DeletedGroup>& done) {
  out.i32(0);
  out.array(done.size());
  for (const auto& [group, error] : done) {
    out.string(group);
    out.i16(static_cast<std::int16_t>(error));
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
