#include "streams/cli/verify/kafka/topic_client.h"

#include <algorithm>

#include "streams/protocol/kafka/client/cluster.h"
#include "streams/protocol/kafka/client/transactions.h"
#include "streams/verify/committed_records.h"

namespace app::verify {
namespace {

using kafka::Coordinated;
using kafka::ErrorCode;
using Heard = core::Result<ErrorCode>;

constexpr std::int32_t kFetchBytes = 1 << 20;
constexpr core::Time kShortestTransaction = std::chrono::seconds(10);
constexpr core::Time kLongestTransaction = std::chrono::minutes(15);  // That servers allow.

Heard about_nothing() {
  return core::fail(core::Errc::invalid, "the broker's response does not match the request");
}

Heard hear_partition(std::string_view body) {
  TRY(const kafka::OffsetCommitAnswer answer, kafka::hear_commit(body));
  if (answer.topics.size() != 1 || answer.topics[0].partitions.size() != 1) return about_nothing();
  return answer.topics[0].partitions[0].second;
}

/// `as_good`: what is said if an earlier try has done it.
Heard error_in(const core::Result<std::vector<kafka::TopicOutcome>>& topics, ErrorCode as_good) {
  if (!topics) return std::unexpected<core::Error>(topics.error());
  if (topics->size() != 1) return about_nothing();
  return topics->front().error == as_good ? ErrorCode::none : topics->front().error;
}

}  // namespace

TopicClient::TopicClient(ports::asio::any_io_executor executor, KafkaServers servers,
                         std::string topic, core::Time patience)
    : client_(std::move(executor), std::move(servers)),
      topic_(std::move(topic)),
      patience_(patience) {}

TopicClient::Answer<std::string> TopicClient::ask(Addressee to, kafka::Question question) {
  if (!to.partition && to.coordinated.empty()) {
    co_return co_await client_.ask_any(std::move(question));
  }
  if (!brokers_.contains(to) && to.partition) {
    CO_TRY(const kafka::MetadataAnswer metadata, co_await client_.topic(topic_));
    CO_TRY(brokers_[to], KafkaClient::leader_of(metadata, *to.partition));
  } else if (!brokers_.contains(to)) {
    CO_TRY(brokers_[to], co_await client_.coordinator(to.coordinated, to.kind));
  }
  co_return co_await client_.ask(brokers_[to], std::move(question));
}

TopicClient::Answer<void> TopicClient::insist(Addressee to, kafka::Question question, Hear hear) {
  Patience patience(patience_);
  for (;;) {
    const auto body = co_await ask(to, question);
    const Heard heard = body.and_then(hear);
    if (heard == ErrorCode::none) co_return core::Result<void>{};
    core::Error why = heard ? kafka::refusal(*heard) : heard.error();
    if (why.code == core::Errc::unknown) unanswered_ += 1;
    brokers_.clear();
    // Not all nodes know of a new topic at once.
    const bool is_unheard_of =
        why.code == core::Errc::not_found || heard == ErrorCode::unknown_topic_or_partition;
    if (!may_pass(why) && !is_unheard_of) co_return std::unexpected<core::Error>(std::move(why));
    const bool goes_on = co_await patience.wait();
    if (!goes_on) co_return std::unexpected<core::Error>(std::move(why));
  }
}

TopicClient::Answer<void> TopicClient::create(std::int32_t partitions) {
  kafka::CreateTopicsRequest request;
  request.topics.push_back({.name = topic_, .partitions = partitions, .configs = {}});
  return insist({}, kafka::ask_create_topics(request), [](std::string_view body) {
    return error_in(kafka::hear_create_topics(body), ErrorCode::topic_already_exists);
  });
}

TopicClient::Answer<void> TopicClient::remove() {
  return insist({}, kafka::ask_delete_topics({topic_}), [](std::string_view body) {
    return error_in(kafka::hear_delete_topics(body), ErrorCode::unknown_topic_or_partition);
  });
}

TopicClient::Answer<std::int32_t> TopicClient::partitions() {
  Patience patience(patience_);
  for (;;) {
    const auto metadata = co_await client_.topic(topic_);
    if (metadata) co_return static_cast<std::int32_t>(metadata->topics.front().partitions.size());
    if (!may_pass(metadata.error()) || !co_await patience.wait()) {
      co_return std::unexpected<core::Error>(metadata.error());
    }
  }
}

TopicClient::Answer<kafka::TransactionalProducer> TopicClient::new_producer(
    std::string transactional_id) {
  const Addressee to{.coordinated = transactional_id, .kind = Coordinated::transaction};
  kafka::ProducerIdRequest request;
  if (!transactional_id.empty()) request.transactional_id = transactional_id;
  const core::Time timeout = std::clamp(patience_, kShortestTransaction, kLongestTransaction);
  request.timeout_ms = static_cast<std::int32_t>(timeout / std::chrono::milliseconds(1));
  kafka::ProducerIdAnswer answer;
  const Hear hear = [&answer](std::string_view body) -> Heard {
    TRY(answer, kafka::hear_producer_id(body));
    return answer.error;
  };
  CO_TRY_VOID(co_await insist(to, kafka::ask_producer_id(request), hear));
  co_return kafka::TransactionalProducer{std::move(transactional_id), answer.id, answer.epoch};
}

TopicClient::Answer<void> TopicClient::add_partition(kafka::TransactionalProducer producer,
                                                     std::int32_t partition) {
  return insist({.coordinated = producer.transactional_id, .kind = Coordinated::transaction},
                kafka::ask_add_partitions({producer, {{topic_, {partition}}}}), hear_partition);
}

TopicClient::Answer<std::int64_t> TopicClient::produce(std::string transactional_id,
                                                       std::int32_t partition, std::string batch) {
  const Addressee to{.partition = partition};
  std::int64_t offset = -1;
  const Hear hear = [&offset](std::string_view body) -> Heard {
    TRY(const auto answer, kafka::hear_produce(body));
    if (answer.error == ErrorCode::none) offset = answer.base_offset;
    // Kafka's producers retry it too. A node returns it while its disk or its database fails.
    if (answer.error == ErrorCode::kafka_storage_error) {
      return core::fail(core::Errc::unavailable, name_of(answer.error));
    }
    return answer.error == ErrorCode::duplicate_sequence ? ErrorCode::none : answer.error;
  };
  const kafka::Question question = kafka::ask_produce(topic_, partition, batch, transactional_id);
  CO_TRY_VOID(co_await insist(to, question, hear));
  co_return offset;
}

TopicClient::Answer<void> TopicClient::end_transaction(kafka::TransactionalProducer producer,
                                                       bool commits) {
  return insist({.coordinated = producer.transactional_id, .kind = Coordinated::transaction},
                kafka::ask_end_transaction({producer, commits}), kafka::hear_end_transaction);
}

TopicClient::Answer<TopicClient::Part> TopicClient::fetch(std::int32_t partition,
                                                          std::int64_t from) {
  const Addressee to{.partition = partition};
  kafka::FetchRequest request;
  request.is_committed = true;
  request.topics.push_back({topic_, {}, {{partition, -1, from, kFetchBytes}}});
  Part part{.next = from};
  const Hear hear = [&part](std::string_view body) -> Heard {
    TRY(const std::vector<kafka::Fetched> all, kafka::hear_fetch(body));
    if (all.size() != 1) return about_nothing();
    part.high_watermark = all[0].high_watermark;
    TRY(part.records, committed_records(all[0], part.next));
    return all[0].error;
  };
  CO_TRY_VOID(co_await insist(to, kafka::ask_fetch(request), hear));
  co_return part;
}

TopicClient::Answer<void> TopicClient::commit(std::int32_t partition, std::int64_t offset) {
  kafka::OffsetCommitRequest request;
  request.group = topic_;
  request.topics.push_back({topic_, {{.index = partition, .offset = offset, .metadata = {}}}});
  return insist({.coordinated = topic_}, kafka::ask_commit(request), hear_partition);
}

TopicClient::Answer<std::vector<std::int64_t>> TopicClient::positions(std::int32_t partitions) {
  const Addressee to{.coordinated = topic_};
  std::vector<std::int64_t> offsets(static_cast<std::size_t>(partitions), -1);
  const Hear hear = [this, &offsets](std::string_view body) -> Heard {
    TRY(const auto group, kafka::hear_offsets(body));
    for (const auto& topic : group.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error != ErrorCode::none) return partition.error;
        const auto index = static_cast<std::size_t>(partition.index);
        if (topic.name == topic_ && index < offsets.size()) offsets[index] = partition.offset;
      }
    }
    return group.error;
  };
  CO_TRY_VOID(co_await insist(to, kafka::ask_offsets(topic_), hear));
  co_return offsets;
}

}  // namespace app::verify
