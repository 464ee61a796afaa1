#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/metadata.h"

namespace kafka {

struct DescribeClusterRequest {
  std::int8_t endpoint_type = 1;
  bool wants_operations = false;
};
core::Result<DescribeClusterRequest> read_describe_cluster(std::string_view body,
                                                           const RequestHeader& header);
void write_describe_cluster(Writer& out, std::int16_t version, const MetadataAnswer& answer);

}  // namespace kafka
