#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "streams/cli/kafka/kafka_client.h"
#include "streams/protocol/kafka/client/records.h"
#include "streams/protocol/kafka/transactions/transactions.h"
#include "streams/verify/testimony.h"

namespace app::verify {

/// A client of one topic, and of the group of that name, that outlasts failovers as Kafka's clients
/// do: it asks again, and looks for whom to ask, as long as its patience lasts.
///
/// conflict: refused for good. unavailable, unknown: the patience is over. One call at a time.
class TopicClient {
 public:
  template <class T>
  using Answer = ports::Task<core::Result<T>>;

  struct Part {
    std::vector<TopicRecord> records{};
    std::int64_t next = 0;
    std::int64_t high_watermark = 0;
  };

  TopicClient(ports::asio::any_io_executor executor, KafkaServers servers, std::string topic,
              core::Time patience);

  Answer<void> create(std::int32_t partitions);
  Answer<void> remove();
  /// not_found: there is no such topic.
  Answer<std::int32_t> partitions();

  /// `transactional_id` is empty for a producer without transactions.
  Answer<kafka::TransactionalProducer> new_producer(std::string transactional_id);
  Answer<void> add_partition(kafka::TransactionalProducer producer, std::int32_t partition);
  /// The offset of the batch; -1: it is there, and where is not told.
  Answer<std::int64_t> produce(std::string transactional_id, std::int32_t partition,
                               std::string batch);
  Answer<void> end_transaction(kafka::TransactionalProducer producer, bool commits);

  /// Committed records; does not wait for any.
  Answer<Part> fetch(std::int32_t partition, std::int64_t from);
  Answer<void> commit(std::int32_t partition, std::int64_t offset);
  /// Of the group, for each of so many partitions; -1: it has none there.
  Answer<std::vector<std::int64_t>> positions(std::int32_t partitions);

  /// Requests that got no answer so far. Each may still be on its way.
  std::uint64_t unanswered() const { return unanswered_; }

 private:
  /// The leader of a partition, a coordinator, or with neither anybody.
  struct Addressee {
    std::optional<std::int32_t> partition{};
    std::string coordinated{};
    kafka::Coordinated kind = kafka::Coordinated::group;
    auto operator<=>(const Addressee&) const = default;
  };
  /// Takes what it needs of an answer, and says with which error that came.
  using Hear = std::function<core::Result<kafka::ErrorCode>(std::string_view body)>;

  Answer<void> insist(Addressee to, kafka::Question question, Hear hear);
  Answer<std::string> ask(Addressee to, kafka::Question question);

  KafkaClient client_;
  const std::string topic_;
  const core::Time patience_;
  std::map<Addressee, kafka::Broker> brokers_;
  std::uint64_t unanswered_ = 0;
};

}  // namespace app::verify
