#include "streams/kafka/kafka_service.h"

// What is asked of a partition's producers and their transactions.

namespace drivers {

using kafka::ErrorCode;

ports::Task<kafka::DescribedProducers> KafkaService::describe_producers(
    kafka::DescribeProducersRequest request) {
  kafka::DescribedProducers answer;
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    for (const std::int32_t index : topic.partitions) {
      auto& one = told.partitions.emplace_back();
      one.index = index;
      const stream::ViewPtr now = view();
      const stream::Partition partition = stream::partition_of(*now, topic.name, index);
      if (partition.row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
        continue;
      }
      const auto producers = co_await engine_.producers_of(partition.row->name);
      if (!producers) {
        one.error = kafka_error(producers.error());
        continue;
      }
      producers->for_each([&one](const std::string& id, const stream::ProducerState& state) {
        const auto kafka_id = stream::kafka_id_of(id);
        if (!kafka_id) return;
        const bool is_open = state.open_from != stream::kNoTransaction;
        one.producers.push_back({*kafka_id, static_cast<std::int32_t>(state.epoch),
                                 static_cast<std::int32_t>(state.sequence), state.at_ms,
                                 is_open ? static_cast<std::int64_t>(state.open_from) : -1});
      });
    }
  }
  co_return answer;
}

}  // namespace drivers
