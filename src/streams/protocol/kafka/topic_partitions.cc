#include "streams/protocol/kafka/topic_partitions.h"

namespace kafka {

TopicPartitions read_topic_partitions(Reader& in) {
  TopicPartitions topic;
  topic.name = std::string(in.string("topic name"));
  const std::size_t partitions = in.array("partitions");
  for (std::size_t i = 0; i < partitions && in.ok(); ++i) {
    topic.partitions.push_back(in.i32("partition"));
  }
  in.end_struct();
  return topic;
}

std::optional<std::vector<TopicPartitions>> read_some_partitions(Reader& in) {
  const auto topics = in.nullable_array("topics");
  if (!topics) return std::nullopt;
  std::vector<TopicPartitions> some;
  for (std::size_t i = 0; i < *topics && in.ok(); ++i) some.push_back(read_topic_partitions(in));
  return some;
}

std::vector<TopicPartitions> read_all_partitions(Reader& in) {
  std::vector<TopicPartitions> all;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) all.push_back(read_topic_partitions(in));
  return all;
}

}  // namespace kafka
