#include "streams/protocol/kafka/groups/consumer_groups.h"

#include "streams/protocol/kafka/groups/owned_text.h"

namespace kafka {
namespace {

constexpr std::int16_t kPatternsFrom = 1;
constexpr std::int16_t kKindsOfMembersFrom = 1;
constexpr std::int8_t kNull = -1;  // Of a struct.
constexpr std::int8_t kThere = 1;
constexpr std::int8_t kConsumer = 1;  // The kind of all members here.

std::optional<std::string_view> message_of(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional<std::string_view>(text);
}

std::optional<std::vector<std::string>> read_names(Reader& in) {
  const auto count = in.nullable_array("subscribed topics");
  if (!count) return std::nullopt;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < *count && in.ok(); ++i) names.emplace_back(in.string("topic name"));
  return names;
}

std::optional<std::vector<IdentifiedPartitions>> read_owned(Reader& in) {
  const auto count = in.nullable_array("owned partitions");
  if (!count) return std::nullopt;
  std::vector<IdentifiedPartitions> owned;
  for (std::size_t i = 0; i < *count && in.ok(); ++i) {
    IdentifiedPartitions& one = owned.emplace_back();
    one.topic = in.uuid("topic id");
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      one.partitions.push_back(in.i32("partition"));
    }
    in.end_struct();
  }
  return owned;
}

void write_partitions(Writer& out, const std::vector<std::int32_t>& partitions) {
  out.array(partitions.size());
  for (const std::int32_t index : partitions) out.i32(index);
  out.end_struct();
}

void write_share(Writer& out, const std::vector<DescribedConsumerGroup::Partitions>& share) {
  out.array(share.size());
  for (const auto& topic : share) {
    out.uuid(topic.topic);
    out.string(topic.name);
    write_partitions(out, topic.partitions);
  }
  out.end_struct();
}

}  // namespace

core::Result<ConsumerHeartbeatRequest> read_consumer_heartbeat(std::string_view body,
                                                               const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ConsumerHeartbeatRequest request;
  request.group = std::string(in.string("group id"));
  request.member = std::string(in.string("member id"));
  request.epoch = in.i32("member epoch");
  request.instance = owned_text(in.nullable_string("instance id"));
  (void)in.nullable_string("rack id");
  const std::int32_t rebalance_ms = in.i32("rebalance timeout");
  if (rebalance_ms >= 0) request.rebalance_ms = rebalance_ms;
  request.topics = read_names(in);
  if (header.version >= kPatternsFrom)
    request.pattern = owned_text(in.nullable_string("topic regex"));
  request.assignor = owned_text(in.nullable_string("server assignor"));
  request.owned = read_owned(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_consumer_heartbeat(Writer& out, const ConsumerHeartbeatAnswer& answer) {
  out.i32(0);
  out.i16(static_cast<std::int16_t>(answer.error));
  out.nullable_string(message_of(answer.message));
  out.nullable_string(message_of(answer.member));
  out.i32(answer.epoch);
  out.i32(answer.interval_ms);
  out.i8(answer.assigned ? kThere : kNull);
  if (answer.assigned) {
    out.array(answer.assigned->size());
    for (const IdentifiedPartitions& topic : *answer.assigned) {
      out.uuid(topic.topic);
      write_partitions(out, topic.partitions);
    }
    out.end_struct();
  }
  out.end_struct();
}

core::Result<GroupNames> read_describe_consumers(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header);
  GroupNames request = read_group_names(in);
  request.wants_operations = in.boolean("include authorized operations");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_consumers(Writer& out, std::int16_t version,
                              const std::vector<DescribedConsumerGroup>& groups) {
  out.i32(0);
  out.array(groups.size());
  for (const DescribedConsumerGroup& group : groups) {
    out.i16(static_cast<std::int16_t>(group.error));
    out.nullable_string(message_of(group.message));
    out.string(group.id);
    out.string(group.state);
    out.i32(group.epoch);
    out.i32(group.epoch);  // That of the targets: they are found at once.
    out.string(group.assignor);
    out.array(group.members.size());
    for (const DescribedConsumerGroup::Member& member : group.members) {
      out.string(member.id);
      out.nullable_string(member.instance);
      out.nullable_string(std::nullopt);  // Racks are not looked at.
      out.i32(member.epoch);
      out.string(member.client_id);
      out.string(member.client_host);
      out.array(member.topics.size());
      for (const std::string& topic : member.topics) out.string(topic);
      out.nullable_string(member.pattern);
      write_share(out, member.assigned);
      write_share(out, member.target);
      if (version >= kKindsOfMembersFrom) out.i8(kConsumer);
      out.end_struct();
    }
    out.i32(group.operations);
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
