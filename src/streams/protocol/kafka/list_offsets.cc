#include "streams/protocol/kafka/list_offsets.h"

namespace kafka {

core::Result<ListOffsetsRequest> read_list_offsets(std::string_view body,
                                                   const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ListOffsetsRequest request;
  (void)in.i32("replica id");
  if (header.version >= 2) request.is_committed = in.i8("isolation level") == 1;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    ListOffsetsRequest::Topic topic;
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      ListOffsetsRequest::Partition partition;
      partition.index = in.i32("partition");
      if (header.version >= 4) partition.current_epoch = in.i32("current leader epoch");
      partition.timestamp = in.i64("timestamp");
      in.end_struct();
      topic.partitions.push_back(partition);
    }
    in.end_struct();
    request.topics.push_back(std::move(topic));
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_list_offsets(Writer& out, std::int16_t version, const ListOffsetsAnswer& answer) {
  if (version >= 2) out.i32(0);
  out.array(answer.topics.size());
  for (const ListOffsetsAnswer::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i32(partition.index);
      out.i16(static_cast<std::int16_t>(partition.error));
      out.i64(partition.timestamp);
      out.i64(partition.offset);
      if (version >= 4) out.i32(partition.epoch);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
