#include "streams/protocol/kafka/admin/quorum.h"

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {
namespace {

void write_quorum_partition(Writer& out, std::int16_t version, const Quorum::Partition& partition) {
  out.i32(partition.index);
  write_error_code(out, partition.error);
  if (version >= 2) write_error_message(out, "");
  out.i32(partition.leader);
  out.i32(partition.leader_epoch);
  out.i64(partition.high_watermark);
  out.array(partition.voters.size());
  for (const Quorum::Voter& voter : partition.voters) {
    out.i32(voter.id);
    if (version >= 2) out.uuid({});  // The directory ID.
    out.i64(voter.log_end);
    if (version >= 1) {
      out.i64(voter.caught_up_ms);  // The time of the last fetch.
      out.i64(voter.caught_up_ms);
    }
    out.end_struct();
  }
  out.array(0);  // Observers.
  out.end_struct();
}

void write_quorum_nodes(Writer& out, const std::vector<Broker>& nodes) {
  out.array(nodes.size());
  for (const Broker& node : nodes) {
    out.i32(node.id);
    out.array(1);
    out.string("KAFKA");  // The listener's name.
    out.string(node.host);
    out.number(static_cast<std::uint16_t>(node.port));
    out.end_struct();
    out.end_struct();
  }
}

}  // namespace

core::Result<QuorumRequest> read_quorum(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  QuorumRequest request;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    TopicPartitions& topic = request.topics.emplace_back();
    topic.name = in.string("topic name");
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      topic.partitions.push_back(in.i32("partition"));
      in.end_struct();
    }
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_quorum(Writer& out, std::int16_t version, const Quorum& quorum) {
  write_error_code(out, quorum.error);
  if (version >= 2) write_error_message(out, quorum.message);
  out.array(quorum.topics.size());
  for (const Quorum::Topic& topic : quorum.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) write_quorum_partition(out, version, partition);
    out.end_struct();
  }
  if (version >= 2) write_quorum_nodes(out, quorum.nodes);
  out.end_struct();
}

}  // namespace kafka
