#include "streams/protocol/kafka/client/groups.h"

#include "streams/protocol/kafka/client/question.h"

namespace kafka {
namespace {

/// A question that consists of the names of groups: of this one.
std::string one_name(const std::string& group) {
  Writer out(true);
  out.array(1);
  out.string(group);
  return out.take();
}

core::Result<void> expect_one(Reader& in, const char* what) {
  if (in.array(what) == 1) return {};
  return core::fail(core::Errc::invalid,
                    "the broker's response does not match the requested group");
}

DescribedGroup::Member read_member(Reader& in) {
  DescribedGroup::Member member;
  member.id = std::string(in.string("member id"));
  if (const auto instance = in.nullable_string("instance id")) member.instance = *instance;
  member.client_id = std::string(in.string("client id"));
  member.client_host = std::string(in.string("client host"));
  member.metadata = std::string(in.bytes("metadata"));
  member.assignment = std::string(in.bytes("assignment"));
  in.end_struct();
  return member;
}

std::vector<DescribedConsumerGroup::Partitions> read_share(Reader& in) {
  std::vector<DescribedConsumerGroup::Partitions> share;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    auto& topic = share.emplace_back();
    topic.topic = in.uuid("topic id");
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      topic.partitions.push_back(in.i32("partition"));
    }
    in.end_struct();
  }
  in.end_struct();
  return share;
}

DescribedConsumerGroup::Member read_consumer(Reader& in) {
  DescribedConsumerGroup::Member member;
  member.id = std::string(in.string("member id"));
  if (const auto instance = in.nullable_string("instance id")) member.instance = *instance;
  (void)in.nullable_string("rack id");
  member.epoch = in.i32("member epoch");
  member.client_id = std::string(in.string("client id"));
  member.client_host = std::string(in.string("client host"));
  const std::size_t topics = in.array("subscribed topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    member.topics.emplace_back(in.string("topic name"));
  }
  if (const auto pattern = in.nullable_string("subscribed regex")) member.pattern = *pattern;
  member.assigned = read_share(in);
  member.target = read_share(in);
  in.end_struct();
  return member;
}

OffsetFetchAnswer::Topic read_committed(Reader& in) {
  OffsetFetchAnswer::Topic topic;
  topic.name = std::string(in.string("topic name"));
  const std::size_t partitions = in.array("partitions");
  for (std::size_t i = 0; i < partitions && in.ok(); ++i) {
    auto& partition = topic.partitions.emplace_back();
    partition.index = in.i32("partition");
    partition.offset = in.i64("committed offset");
    partition.leader_epoch = in.i32("leader epoch");
    partition.metadata = std::string(in.nullable_string("metadata").value_or(""));
    partition.error = read_error(in);
    in.end_struct();
  }
  in.end_struct();
  return topic;
}

}  // namespace

Question ask_coordinator(const std::string& name, Coordinated kind) {
  Writer out(true);
  out.i8(static_cast<std::int8_t>(kind));
  out.array(1);
  out.string(name);
  out.end_struct();
  return {ApiKey::find_coordinator, 4, out.take()};
}

core::Result<Coordinator> hear_coordinator(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  TRY_VOID(expect_one(in, "coordinators"));
  Coordinator found;
  found.key = std::string(in.string("key"));
  found.node.id = in.i32("node id");
  found.node.host = std::string(in.string("host"));
  found.node.port = in.i32("port");
  found.error = read_error(in);
  found.message = std::string(in.nullable_string("error message").value_or(""));
  TRY_VOID(in.finish());
  return found;
}

Question ask_groups() {
  Writer out(true);
  out.array(0);  // In whatever state.
  out.end_struct();
  return {ApiKey::list_groups, 4, out.take()};
}

core::Result<std::vector<ListedGroup>> hear_groups(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  if (const ErrorCode error = read_error(in); error != ErrorCode::none) {
    return std::unexpected<core::Error>(refusal(error));
  }
  std::vector<ListedGroup> groups;
  const std::size_t count = in.array("groups");
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    ListedGroup& group = groups.emplace_back();
    group.id = std::string(in.string("group id"));
    group.protocol_type = std::string(in.string("protocol type"));
    group.state = std::string(in.string("state"));
    in.end_struct();
  }
  TRY_VOID(in.finish());
  return groups;
}

Question ask_describe_group(const std::string& group) {
  Writer out(true);
  out.boolean(false);  // Nobody asks who may do what.
  out.end_struct();
  return {ApiKey::describe_groups, 5, one_name(group) + out.take()};
}

core::Result<DescribedGroup> hear_describe_group(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  TRY_VOID(expect_one(in, "groups"));
  DescribedGroup group;
  group.error = read_error(in);
  group.id = std::string(in.string("group id"));
  group.state = std::string(in.string("state"));
  group.protocol_type = std::string(in.string("protocol type"));
  group.protocol = std::string(in.string("protocol"));
  const std::size_t members = in.array("members");
  for (std::size_t i = 0; i < members && in.ok(); ++i) group.members.push_back(read_member(in));
  TRY_VOID(in.finish());
  return group;
}

Question ask_describe_consumers(const std::string& group) {
  Writer out(true);
  out.boolean(false);  // Nobody asks who may do what.
  out.end_struct();
  return {ApiKey::consumer_group_describe, 0, one_name(group) + out.take()};
}

core::Result<DescribedConsumerGroup> hear_describe_consumers(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  TRY_VOID(expect_one(in, "groups"));
  DescribedConsumerGroup group;
  group.error = read_error(in);
  group.message = std::string(in.nullable_string("error message").value_or(""));
  group.id = std::string(in.string("group id"));
  group.state = std::string(in.string("state"));
  group.epoch = in.i32("group epoch");
  (void)in.i32("assignment epoch");
  group.assignor = std::string(in.string("assignor"));
  const std::size_t members = in.array("members");
  for (std::size_t i = 0; i < members && in.ok(); ++i) group.members.push_back(read_consumer(in));
  TRY_VOID(in.finish());
  return group;
}

Question ask_delete_group(const std::string& group) {
  Writer out(true);
  out.end_struct();
  return {ApiKey::delete_groups, 2, one_name(group) + out.take()};
}

core::Result<ErrorCode> hear_delete_group(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  TRY_VOID(expect_one(in, "groups"));
  (void)in.string("group id");
  const ErrorCode error = read_error(in);
  TRY_VOID(in.finish());
  return error;
}

Question ask_offsets(const std::string& group) {
  Writer out(true);
  out.null_array();  // Of all topics.
  out.end_struct();
  out.boolean(false);
  out.end_struct();
  return {ApiKey::offset_fetch, 8, one_name(group) + out.take()};
}

core::Result<OffsetFetchAnswer::Group> hear_offsets(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  TRY_VOID(expect_one(in, "groups"));
  OffsetFetchAnswer::Group group;
  group.id = std::string(in.string("group id"));
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) group.topics.push_back(read_committed(in));
  group.error = read_error(in);
  TRY_VOID(in.finish());
  return group;
}

Question ask_commit(const OffsetCommitRequest& request) {
  Writer out(true);
  out.string(request.group);
  out.i32(request.generation);
  out.string(request.member);
  out.nullable_string(request.instance);
  out.array(request.topics.size());
  for (const OffsetCommitRequest::Topic& topic : request.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i32(partition.index);
      out.i64(partition.offset);
      out.i32(partition.leader_epoch);
      out.nullable_string(partition.metadata);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
  return {ApiKey::offset_commit, 8, out.take()};
}

core::Result<OffsetCommitAnswer> hear_commit(std::string_view body) {
  Reader in(body, true);
  OffsetCommitAnswer answer;
  (void)in.i32("throttle time");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    auto& topic = answer.topics.emplace_back();
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      const std::int32_t index = in.i32("partition");
      topic.partitions.emplace_back(index, read_error(in));
      in.end_struct();
    }
    in.end_struct();
  }
  TRY_VOID(in.finish());
  return answer;
}

std::vector<std::string> assigned_partitions(std::string_view assignment) {
  Reader in(assignment, false);
  std::vector<std::string> names;
  (void)in.i16("version");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    const std::string topic(in.string("topic"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      names.push_back(topic + "/" + std::to_string(in.i32("partition")));
    }
  }
  if (!in.ok()) names.clear();
  return names;
}

std::vector<std::string> assigned_partitions(const DescribedConsumerGroup::Member& member) {
  std::vector<std::string> names;
  for (const auto& topic : member.assigned) {
    for (const std::int32_t index : topic.partitions) {
      names.push_back(topic.name + "/" + std::to_string(index));
    }
  }
  return names;
}

}  // namespace kafka
