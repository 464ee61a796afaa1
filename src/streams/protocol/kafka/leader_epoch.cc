#include "streams/protocol/kafka/leader_epoch.h"

namespace kafka {

core::Result<LeaderEpochRequest> read_leader_epoch(std::string_view body,
                                                   const RequestHeader& header) {
  Reader in = request_reader(body, header);
  LeaderEpochRequest request;
  if (header.version >= 3) (void)in.i32("replica id");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    LeaderEpochRequest::Topic topic;
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      LeaderEpochRequest::Partition partition;
      partition.index = in.i32("partition");
      partition.current_epoch = in.i32("current leader epoch");
      partition.epoch = in.i32("leader epoch");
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

void write_leader_epoch(Writer& out, const LeaderEpochAnswer& answer) {
  out.i32(0);
  out.array(answer.topics.size());
  for (const LeaderEpochAnswer::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i16(static_cast<std::int16_t>(partition.error));
      out.i32(partition.index);
      out.i32(partition.epoch);
      out.i64(partition.end);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
