#pragma once

#include <cstddef>
#include <cstdint>

namespace kafka {

/// Array elements in one admin request, over all of its arrays. Bounds the memory for its response.
inline constexpr std::size_t kMaxAdminElements = 100'000;

/// Partitions in one DescribeTopicPartitions response: Kafka's max.request.partition.size.limit.
inline constexpr std::int32_t kMaxPagePartitions = 2'000;

/// Partitions that one reassignment or election request may name, as in Kafka's controller.
inline constexpr std::size_t kMaxChangedPartitions = 10'000;

}  // namespace kafka
