#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/protocol/kafka/admin/reassignments.h"

namespace drivers {

/// Repeats the error for each partition, because ElectLeaders has no top-level message.
template <class Topic>
kafka::PartitionResults refuse_partitions(const std::vector<Topic>& topics, kafka::ErrorCode error,
                                          const std::string& message) {
  kafka::PartitionResults results{error, message, {}};
  for (const Topic& topic : topics) {
    results.topics.push_back({topic.name, {}});
    for (const auto& partition : topic.partitions) {
      if constexpr (requires { partition.index; }) {
        results.topics.back().partitions.push_back({partition.index, error, message});
      } else {
        results.topics.back().partitions.push_back({partition, error, message});
      }
    }
  }
  return results;
}

template <class Topic>
kafka::PartitionResults refuse_partitions(const std::optional<std::vector<Topic>>& topics,
                                          kafka::ErrorCode error, const std::string& message) {
  return refuse_partitions(topics.value_or(std::vector<Topic>()), error, message);
}

}  // namespace drivers
