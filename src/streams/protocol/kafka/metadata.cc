#include "streams/protocol/kafka/metadata.h"

namespace kafka {
namespace {

void write_partition(Writer& out, std::int16_t version,
                     const MetadataAnswer::Partition& partition) {
  out.i16(static_cast<std::int16_t>(partition.error));
  out.i32(partition.index);
  out.i32(partition.leader);
  if (version >= 7) out.i32(partition.leader_epoch);
  // One copy, that of the owner: durability is the write-ahead log's and the store's.
  for (int list = 0; list < 2; ++list) {
    out.array(partition.leader < 0 ? 0 : 1);
    if (partition.leader >= 0) out.i32(partition.leader);
  }
  if (version >= 5) out.array(0);
  out.end_struct();
}

}  // namespace

core::Result<MetadataRequest> read_metadata(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  MetadataRequest request;
  const auto count = in.nullable_array("topics");
  // Version 0 has no null, and takes none for all.
  const bool is_all = !count || (header.version == 0 && *count == 0);
  if (!is_all) request.topics.emplace();
  for (std::size_t i = 0; i < count.value_or(0) && in.ok(); ++i) {
    MetadataRequest::Topic topic;
    if (header.version >= 10) topic.id = in.uuid("topic id");
    if (const auto name = in.nullable_string("topic name")) topic.name = std::string(*name);
    in.end_struct();
    request.topics->push_back(std::move(topic));
  }
  if (header.version >= 4) request.may_create = in.boolean("allow auto topic creation");
  if (header.version >= 8 && header.version <= 10) {
    request.wants_cluster_operations = in.boolean("include cluster authorized operations");
  }
  if (header.version >= 8) {
    request.wants_topic_operations = in.boolean("include topic authorized operations");
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_metadata(Writer& out, std::int16_t version, const MetadataAnswer& answer) {
  if (version >= 3) out.i32(0);
  out.array(answer.brokers.size());
  for (const Broker& broker : answer.brokers) {
    out.i32(broker.id);
    out.string(broker.host);
    out.i32(broker.port);
    if (version >= 1) out.nullable_string(std::nullopt);
    out.end_struct();
  }
  if (version >= 2) out.nullable_string(answer.cluster_id);
  if (version >= 1) out.i32(answer.controller);
  out.array(answer.topics.size());
  for (const MetadataAnswer::Topic& topic : answer.topics) {
    out.i16(static_cast<std::int16_t>(topic.error));
    if (version >= 12) {
      out.nullable_string(topic.name);
    } else {
      out.string(topic.name.value_or(""));
    }
    if (version >= 10) out.uuid(topic.id);
    if (version >= 1) out.boolean(topic.is_internal);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) write_partition(out, version, partition);
    if (version >= 8) out.i32(topic.operations);
    out.end_struct();
  }
  if (version >= 8 && version <= 10) out.i32(answer.operations);
  out.end_struct();
}

}  // namespace kafka
