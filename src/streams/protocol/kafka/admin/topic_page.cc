#include "streams/protocol/kafka/admin/topic_page.h"

#include <utility>

#include "streams/protocol/kafka/admin/error_fields.h"

namespace kafka {
namespace {

void write_leader_list(Writer& out, std::int32_t leader, std::size_t count) {
  if (leader < 0) count = 0;
  out.array(count);
  for (std::size_t i = 0; i < count; ++i) out.i32(leader);
}

void write_paged_partition(Writer& out, const MetadataAnswer::Partition& partition,
                           std::size_t in_sync_count) {
  write_error_code(out, partition.error);
  out.i32(partition.index);
  out.i32(partition.leader);
  out.i32(partition.leader_epoch);
  // The leader is the only replica and the only in-sync replica.
  write_leader_list(out, partition.leader, 1);
  write_leader_list(out, partition.leader, in_sync_count);
  out.array(0);  // Eligible leader replicas.
  out.array(0);  // Last known eligible leader replicas.
  out.array(0);  // Offline replicas.
  out.end_struct();
}

}  // namespace

core::Result<TopicPageRequest> read_topic_page(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  TopicPageRequest request;
  const std::size_t count = in.array("topics");
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    request.topics.emplace_back(in.string("topic name"));
    in.end_struct();
  }
  request.partition_limit = in.i32("response partition limit");
  if (in.i8("cursor") >= 0) {
    TopicCursor cursor;
    cursor.topic = in.string("cursor topic");
    cursor.partition = in.i32("cursor partition");
    in.end_struct();
    request.cursor = std::move(cursor);
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_topic_page(Writer& out, const TopicPage& page) {
  out.i32(0);
  out.array(page.topics.size());
  for (const MetadataAnswer::Topic& topic : page.topics) {
    write_error_code(out, topic.error);
    out.nullable_string(topic.name);
    out.uuid(topic.id);
    out.boolean(topic.is_internal);
    out.array(topic.partitions.size());
    const auto found = page.in_sync_counts.find(topic.name.value_or(""));
    const std::size_t in_sync = found == page.in_sync_counts.end() ? 1 : found->second;
    for (const auto& partition : topic.partitions) write_paged_partition(out, partition, in_sync);
    out.i32(topic.operations);
    out.end_struct();
  }
  out.i8(page.next ? 1 : -1);
  if (page.next) {
    out.string(page.next->topic);
    out.i32(page.next->partition);
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
