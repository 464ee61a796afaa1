#include "streams/protocol/kafka/cluster.h"

namespace kafka {

core::Result<DescribeClusterRequest> read_describe_cluster(std::string_view body,
                                                           const RequestHeader& header) {
  Reader in = request_reader(body, header);
  DescribeClusterRequest request;
  request.wants_operations = in.boolean("include authorized operations");
  if (header.version >= 1) request.endpoint_type = in.i8("endpoint type");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_describe_cluster(Writer& out, std::int16_t version, const MetadataAnswer& answer) {
  out.i32(0);
  out.i16(0);
  out.nullable_string(std::nullopt);
  if (version >= 1) out.i8(1);
  out.string(answer.cluster_id);
  out.i32(answer.controller);
  out.array(answer.brokers.size());
  for (const Broker& broker : answer.brokers) {
    out.i32(broker.id);
    out.string(broker.host);
    out.i32(broker.port);
    out.nullable_string(std::nullopt);
    out.end_struct();
  }
  out.i32(answer.operations);
  out.end_struct();
}

}  // namespace kafka
