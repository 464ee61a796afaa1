#include "streams/kafka/records/produce_service.h"

#include <memory>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/content_type.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/model/topic.h"

namespace drivers {

using kafka::ErrorCode;
using Partition = kafka::ProduceAnswer::Partition;

/// Batches under way together, and those of one request.
struct ProduceService::Producing {
  explicit Producing(ports::asio::any_io_executor executor) : ended(std::move(executor)) {}
  std::vector<Partition> answers;
  std::size_t left = 0;
  ports::Signal ended;
};

namespace {

ErrorCode error_of(stream::AppendStatus status) {
  using stream::AppendStatus;
  switch (status) {
    case AppendStatus::appended:
    case AppendStatus::duplicate:
    case AppendStatus::closed: return ErrorCode::none;
    case AppendStatus::not_found:
    case AppendStatus::deleted: return ErrorCode::unknown_topic_or_partition;
    case AppendStatus::already_closed: return ErrorCode::policy_violation;
    case AppendStatus::stale_epoch: return ErrorCode::invalid_producer_epoch;
    case AppendStatus::bad_epoch_start:
    case AppendStatus::gap: return ErrorCode::out_of_order_sequence;
    case AppendStatus::producer_lost: return ErrorCode::unknown_producer_id;
    case AppendStatus::not_in_transaction: return ErrorCode::invalid_txn_state;
    case AppendStatus::wrong_type:
    case AppendStatus::stale_seq:
    case AppendStatus::wrong_offset:
    case AppendStatus::wrong_version:
    case AppendStatus::invalid_body: return ErrorCode::invalid_record;
  }
  return ErrorCode::invalid_record;
}

/// Who sent the batch, as the stream remembers it.
void claim(const stream::BatchHeader& header, stream::AppendRequest& request) {
  if (header.producer < 0) return;
  constexpr std::uint64_t kSequences = std::uint64_t{1} << 31;
  const auto first = static_cast<std::uint64_t>(header.first_sequence);
  stream::ProducerClaim producer;
  producer.id = stream::kafka_producer(header.producer);
  producer.epoch = static_cast<std::uint64_t>(header.producer_epoch);
  producer.sequence = (first + (header.end - header.base) - 1) % kSequences;
  request.producer = std::move(producer);
  request.first_sequence = first;
}

}  // namespace

ports::Task<Partition> ProduceService::append(ProducedBatch batch) {
  Partition answer;
  answer.index = batch.partition;
  answer.error = batch.error;
  answer.message = std::move(batch.message);
  if (answer.error != ErrorCode::none) co_return answer;
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, batch.topic, batch.partition);
  if (partition.row == nullptr) {
    answer.error = ErrorCode::unknown_topic_or_partition;
    co_return answer;
  }
  stream::AppendRequest request;
  request.name = partition.row->name;
  request.content_type = partition.row->config.content_type;
  request.expects_readers = true;  // Consumers are rarely far behind.
  const stream::TopicRules rules = stream::rules_of(stream::settings_of(*now, batch.topic));
  const BatchRules checks{rules, stream::is_json(request.content_type), max_batch_,
                          engine_.timers().wall_now()};
  batch = co_await preparer_.prepare(request.name, std::move(batch), checks);
  if (batch.error != ErrorCode::none) {
    answer.error = batch.error;
    answer.message = std::move(batch.message);
    answer.rejected = std::move(batch.rejected);
    co_return answer;
  }
  // Nothing may suspend from here to append_in_line(), or a later batch could overtake this one.
  request.at_ms = engine_.timers().wall_now();
  if (rules.stamps) stream::set_append_time(batch.bytes, request.at_ms);
  const core::Offset records = batch.header.end - batch.header.base;
  claim(batch.header, request);
  request.batch = stream::FramedBatch{std::move(batch.bytes), static_cast<std::uint32_t>(records)};
  const core::Offset start = partition.row->start;
  const core::WallMs at_ms = request.at_ms;
  const auto reply = co_await engine_.append_in_line(std::move(request));
  if (!reply) {
    co_await waits_.await_transfer(partition.id);
    answer.error = kafka_error(reply.error());
    answer.message = reply.error().context;
    answer.leader =
        other_leader(*engine_.view(), engine_.life().node, batch.topic, batch.partition);
    co_return answer;
  }
  answer.error = error_of(reply->status);
  answer.log_start = static_cast<std::int64_t>(start);
  if (reply->status == stream::AppendStatus::appended) {
    answer.base_offset = static_cast<std::int64_t>(reply->next_offset - records);
    if (rules.stamps) answer.append_time = at_ms;
  } else if (reply->duplicate_base) {
    answer.base_offset = static_cast<std::int64_t>(*reply->duplicate_base);
  } else if (reply->status == stream::AppendStatus::duplicate) {
    answer.error = ErrorCode::duplicate_sequence;  // It is there, and where is not known any more.
    // A rewind makes running producers unknown, and an unknown producer may start at any sequence.
    // If a later batch arrived first, this one only looks like a duplicate.
    if (stream::is_complete_since_rewind(*now, *partition.row)) {
      answer.error = ErrorCode::out_of_order_sequence;
    }
  } else if (reply->status == stream::AppendStatus::already_closed) {
    answer.message = "the stream is closed";
  }
  co_return answer;
}

ports::Task<void> ProduceService::produce_one(ProducedBatch batch, std::size_t index,
                                              std::shared_ptr<Producing> all) {
  Partition answer = co_await append(std::move(batch));
  all->answers[index] = std::move(answer);
  if (--all->left == 0) all->ended.notify_all();
}

ports::Task<kafka::ProduceAnswer> ProduceService::produce(std::vector<ProducedBatch> batches) {
  const auto executor = engine_.executor();
  const auto all = std::make_shared<Producing>(executor);
  all->answers.resize(batches.size());
  all->left = batches.size();
  std::vector<std::string> topics;
  for (const ProducedBatch& batch : batches) topics.push_back(batch.topic);
  for (std::size_t i = 0; i < batches.size(); ++i) {
    ports::spawn(executor, produce_one(std::move(batches[i]), i, all));
  }
  while (all->left > 0) co_await all->ended.wait();
  kafka::ProduceAnswer answer;
  bool has_leaders = false;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    if (answer.topics.empty() || answer.topics.back().name != topics[i]) {
      answer.topics.emplace_back();
      answer.topics.back().name = topics[i];
    }
    has_leaders = has_leaders || all->answers[i].leader.has_value();
    answer.topics.back().partitions.push_back(std::move(all->answers[i]));
  }
  if (has_leaders) answer.leaders = kafka_brokers(*engine_.view());
  co_return answer;
}

}  // namespace drivers
