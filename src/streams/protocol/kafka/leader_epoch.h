#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

/// OffsetForLeaderEpoch: where the records of an epoch end.
struct LeaderEpochRequest {
  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_epoch = -1;
    std::int32_t epoch = 0;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
core::Result<LeaderEpochRequest> read_leader_epoch(std::string_view body,
                                                   const RequestHeader& header);

struct LeaderEpochAnswer {
  struct Partition {
    ErrorCode error = ErrorCode::none;
    std::int32_t index = 0;
    std::int32_t epoch = -1;
    std::int64_t end = -1;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
void write_leader_epoch(Writer& out, const LeaderEpochAnswer& answer);

}  // namespace kafka
