#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

inline constexpr std::int64_t kLatest = -1;
inline constexpr std::int64_t kEarliest = -2;
inline constexpr std::int64_t kLargestTime = -3;
inline constexpr std::int64_t kEarliestLocal = -4;

struct ListOffsetsRequest {
  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_epoch = -1;
    std::int64_t timestamp = 0;  // One of the above, or ms: the first record that is not older.
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  bool is_committed = false;  // The latest is where the first transaction begins that is open.
  std::vector<Topic> topics;
};
core::Result<ListOffsetsRequest> read_list_offsets(std::string_view body,
                                                   const RequestHeader& header);

struct ListOffsetsAnswer {
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::int64_t timestamp = -1;
    std::int64_t offset = -1;
    std::int32_t epoch = -1;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
void write_list_offsets(Writer& out, std::int16_t version, const ListOffsetsAnswer& answer);

}  // namespace kafka
