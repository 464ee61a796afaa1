#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "streams/protocol/kafka/wire.h"

namespace kafka {

/// Partitions of a topic, as several requests name them.
struct TopicPartitions {
  std::string name;
  std::vector<std::int32_t> partitions;
  bool operator==(const TopicPartitions&) const = default;
};

TopicPartitions read_topic_partitions(Reader& in);

/// Of as many topics as come.
std::vector<TopicPartitions> read_all_partitions(Reader& in);
/// None: all that there are.
std::optional<std::vector<TopicPartitions>> read_some_partitions(Reader& in);

}  // namespace kafka
