#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/topic_partitions.h"

namespace kafka {

struct LogDirsRequest {
  std::optional<std::vector<TopicPartitions>> topics;  // None: all.
};
core::Result<LogDirsRequest> read_log_dirs(std::string_view body, const RequestHeader& header);

/// What a server keeps, as in one directory.
struct LogDirs {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t bytes = 0;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::string directory;
  std::vector<Topic> topics;
};
void write_log_dirs(Writer& out, std::int16_t version, const LogDirs& answer);

}  // namespace kafka
