#include "streams/protocol/kafka/produce.h"

namespace kafka {
namespace {

void write_produced_partition(Writer& out, std::int16_t version,
                              const ProduceAnswer::Partition& one) {
  out.i32(one.index);
  out.i16(static_cast<std::int16_t>(one.error));
  out.i64(one.base_offset);
  out.i64(one.append_time);
  if (version >= 5) out.i64(one.log_start);
  if (version >= 8) {
    out.array(one.rejected.size());
    for (const ProduceAnswer::RecordError& record : one.rejected) {
      out.i32(record.index);
      out.nullable_string(record.message);
      out.end_struct();
    }
    out.nullable_string(one.message.empty() ? std::nullopt
                                            : std::optional<std::string_view>(one.message));
  }
  if (version >= 10 && one.leader) {
    out.tags(1);
    out.tag(0, current_leader(*one.leader));
  } else {
    out.end_struct();
  }
}

}  // namespace

core::Result<ProduceRequest> read_produce(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ProduceRequest request;
  request.transactional_id = in.nullable_string("transactional id");
  request.acks = in.i16("acks");
  (void)in.i32("timeout");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    ProduceRequest::Topic topic;
    topic.name = in.string("topic name");
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      ProduceRequest::Partition partition;
      partition.index = in.i32("partition");
      partition.records = in.nullable_bytes("records").value_or(std::string_view());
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

std::string current_leader(const Leader& leader) {
  Writer out(true);
  out.i32(leader.id);
  out.i32(leader.epoch);
  out.end_struct();
  return out.take();
}

std::string node_endpoints(const std::vector<Broker>& brokers) {
  Writer out(true);
  out.array(brokers.size());
  for (const Broker& broker : brokers) {
    out.i32(broker.id);
    out.string(broker.host);
    out.i32(broker.port);
    out.nullable_string(std::nullopt);
    out.end_struct();
  }
  return out.take();
}

void write_produce(Writer& out, std::int16_t version, const ProduceAnswer& answer) {
  out.array(answer.topics.size());
  for (const ProduceAnswer::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions)
      write_produced_partition(out, version, partition);
    out.end_struct();
  }
  out.i32(0);
  if (version >= 10 && !answer.leaders.empty()) {
    out.tags(1);
    out.tag(0, node_endpoints(answer.leaders));
  } else {
    out.end_struct();
  }
}

}  // namespace kafka
