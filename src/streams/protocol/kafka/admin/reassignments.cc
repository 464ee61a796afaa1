#include "streams/protocol/kafka/admin/reassignments.h"

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {
namespace {

ReassignRequest::Partition read_reassigned_partition(Reader& in) {
  ReassignRequest::Partition partition;
  partition.index = in.i32("partition");
  if (const auto count = in.nullable_array("replicas")) {
    partition.replicas.emplace();
    for (std::size_t i = 0; i < *count && in.ok(); ++i) {
      partition.replicas->push_back(in.i32("replica"));
    }
  }
  in.end_struct();
  return partition;
}

void write_topic_results(Writer& out, const std::vector<PartitionResults::Topic>& topics) {
  out.array(topics.size());
  for (const PartitionResults::Topic& topic : topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const PartitionResults::Partition& partition : topic.partitions) {
      out.i32(partition.index);
      write_error_fields(out, partition.error, partition.message);
      out.end_struct();
    }
    out.end_struct();
  }
}

void write_broker_ids(Writer& out, std::initializer_list<std::int32_t> ids) {
  out.array(ids.size());
  for (const std::int32_t id : ids) out.i32(id);
}

}  // namespace

core::Result<ReassignRequest> read_reassign(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  ReassignRequest request;
  (void)in.i32("timeout");
  if (header.version >= 1) {
    request.allows_factor_change = in.boolean("allow replication factor change");
  }
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    ReassignRequest::Topic& topic = request.topics.emplace_back();
    topic.name = in.string("topic name");
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      topic.partitions.push_back(read_reassigned_partition(in));
    }
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_reassigned(Writer& out, std::int16_t version, bool allows_factor_change,
                      const PartitionResults& results) {
  out.i32(0);
  if (version >= 1) out.boolean(allows_factor_change);
  write_error_fields(out, results.error, results.message);
  write_topic_results(out, results.topics);
  out.end_struct();
}

core::Result<ListReassignmentsRequest> read_list_reassignments(std::string_view body,
                                                               const RequestHeader& header) {
  Reader in = request_reader(body, header);
  ListReassignmentsRequest request;
  (void)in.i32("timeout");
  request.topics = read_some_partitions(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_reassignments(Writer& out, const Reassignments& response) {
  out.i32(0);
  write_error_fields(out, response.error, response.message);
  out.array(response.topics.size());
  for (const Reassignments::Topic& topic : response.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const Reassignments::Partition& partition : topic.partitions) {
      out.i32(partition.index);
      write_broker_ids(out, {partition.to, partition.from});  // All replicas.
      write_broker_ids(out, {partition.to});                  // Adding.
      write_broker_ids(out, {partition.from});                // Removing.
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

core::Result<ElectRequest> read_elect(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  ElectRequest request;
  if (header.version >= 1) request.type = static_cast<ElectionType>(in.i8("election type"));
  request.topics = read_some_partitions(in);
  (void)in.i32("timeout");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_elected(Writer& out, std::int16_t version, const PartitionResults& results) {
  out.i32(0);
  if (version >= 1) write_error_code(out, results.error);
  write_topic_results(out, results.topics);
  out.end_struct();
}

}  // namespace kafka
