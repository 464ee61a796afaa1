#include "streams/kafka/records/producer_service.h"

#include "streams/kafka/for_each_partition.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/model/topic.h"

namespace drivers {

using kafka::ErrorCode;

ports::Task<kafka::DescribedProducers::Partition> ProducerService::describe_partition(
    std::string topic, std::int32_t index) {
  kafka::DescribedProducers::Partition one;
  one.index = index;
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, topic, index);
  if (partition.row == nullptr) {
    one.error = ErrorCode::unknown_topic_or_partition;
    co_return one;
  }
  const auto producers = co_await engine_.transactions().producers_of(partition.row->name);
  if (!producers) {
    one.error = kafka_error(producers.error());
    co_return one;
  }
  producers->for_each([&one](const std::string& id, const stream::ProducerState& state) {
    const auto kafka_id = stream::kafka_id_of(id);
    if (!kafka_id) return;
    const bool is_open = state.open_from != stream::kNoTransaction;
    one.producers.push_back({*kafka_id, static_cast<std::int32_t>(state.epoch),
                             static_cast<std::int32_t>(state.sequence), state.at_ms,
                             is_open ? static_cast<std::int64_t>(state.open_from) : -1});
  });
  co_return one;
}

ports::Task<kafka::DescribedProducers> ProducerService::describe_producers(
    kafka::DescribeProducersRequest request) {
  const auto one = [this](const std::string& topic, std::int32_t index) {
    return describe_partition(topic, index);
  };
  return for_each_partition<kafka::DescribedProducers>(std::move(request.topics), one);
}

ports::Task<core::Result<void>> ProducerService::reserve_producer_ids() {
  constexpr std::uint32_t kProducersAtOnce = 1000;
  if (next_producer_ != last_producer_) co_return core::Result<void>{};
  CO_TRY(const std::uint64_t first,
         co_await engine_.transactions().reserve_producers(kProducersAtOnce));
  next_producer_ = first;
  last_producer_ = first + kProducersAtOnce;
  co_return core::Result<void>{};
}

ports::Task<kafka::ProducerIdAnswer> ProducerService::producer_id() {
  kafka::ProducerIdAnswer answer;
  const auto reserved = co_await reserve_producer_ids();
  if (!reserved) {
    answer.error = ErrorCode::coordinator_not_available;
    co_return answer;
  }
  answer.id = static_cast<std::int64_t>(next_producer_++);
  answer.epoch = 0;
  co_return answer;
}

}  // namespace drivers
