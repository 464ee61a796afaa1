#include "tests/streams/sim/cleaner/partition_client.h"

#include <algorithm>
#include <utility>

namespace sim {
namespace {

using EntryState = tests::KeyedHistory::State;

constexpr std::int32_t kTransactionTimeoutMs = 600'000;  // Longer than any run.
constexpr core::Time kClientRetryPause = milliseconds(20);
constexpr std::size_t kTimeLookups = 4;

constexpr auto kOwnError = [](const auto& answer) { return answer.error; };

}  // namespace

PartitionClient::PartitionClient(CleanerCluster& cluster, std::string topic,
                                 stream::TopicSettings settings)
    : cluster_(cluster),
      topic_(std::move(topic)),
      name_(topic_ + "/0"),
      settings_(std::move(settings)),
      rules_(stream::cleaner_rules(settings_)),
      history_(topic_),
      reader_(cluster, topic_) {}

ports::Task<bool> PartitionClient::create() {
  kafka::CreateTopicsRequest request;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic_;
  for (const auto& [name, value] : settings_) wanted.configs.push_back({name, value});
  const auto ask = [request](KafkaFront& at) { return at.service.topics.create_topics(request); };
  const auto error_in = [](const auto& outcomes) { return outcomes.at(0).error; };
  const auto created = co_await cluster_.kafka().insist<std::vector<kafka::TopicOutcome>>(
      coordinator_, ask, error_in);
  EXPECT_EQ(kafka::name_of(error_in(created)), kafka::name_of(ErrorCode::none));
  co_return co_await start_producers(0);
}

ports::Task<bool> PartitionClient::start_producers(std::size_t first) {
  for (std::size_t i = first; i < kProducers; ++i) {
    const std::string name = topic_ + std::to_string(i);
    const kafka::ProducerIdRequest request{name, kTransactionTimeoutMs};
    const auto ask = [request, i](KafkaFront& at) {
      return i < kTransactional ? at.transactions.begin(request)
                                : at.service.producers.producer_id();
    };
    const auto answer =
        co_await cluster_.kafka().insist<kafka::ProducerIdAnswer>(coordinator_, ask, kOwnError);
    EXPECT_EQ(kafka::name_of(answer.error), kafka::name_of(ErrorCode::none));
    producers_[i].who = {name, answer.id, answer.epoch};
  }
  co_return true;
}

ports::Task<bool> PartitionClient::send(std::size_t producer,
                                        std::vector<tests::KeyedRecord> records, int codec) {
  Producer& sender = producers_[producer];
  if (producer < kTransactional && !is_open(producer)) {
    const kafka::AddPartitionsRequest request{sender.who, {{topic_, {0}}}};
    const auto ask = [request](KafkaFront& at) { return at.transactions.join(request); };
    const auto error_in = [](const auto& topics) { return topics.at(0).partitions.at(0).second; };
    const auto joined =
        co_await cluster_.kafka().insist<std::vector<kafka::OffsetCommitAnswer::Topic>>(
            coordinator_, ask, error_in);
    EXPECT_EQ(kafka::name_of(error_in(joined)), kafka::name_of(ErrorCode::none));
  }
  const tests::BatchOrigin origin{sender.who.id, sender.who.epoch, sender.sequence,
                                  producer < kTransactional, codec};
  sender.sequence += static_cast<std::int32_t>(records.size());
  sender.last_base = history_.end();
  sender.last_batch = history_.append(std::move(records), origin, cluster_.now_ms());
  co_return co_await produce(sender.last_batch, sender.last_base);
}

ports::Task<bool> PartitionClient::resend(std::size_t producer) {
  const Producer& sender = producers_[producer];
  if (sender.last_batch.empty()) co_return false;
  co_return co_await produce(sender.last_batch, sender.last_base);
}

ports::Task<bool> PartitionClient::produce(std::string batch, core::Offset base) {
  const auto ask = [topic = topic_, batch](KafkaFront& at) {
    return at.service.writer.produce({drivers::check_produced(topic, 0, batch, 9, 1U << 20)});
  };
  const auto answer =
      co_await cluster_.kafka().insist<kafka::ProduceAnswer>(leader_, ask, kPartitionError);
  const kafka::ProduceAnswer::Partition& result = answer.topics.at(0).partitions.at(0);
  durable_end_ = history_.end();
  if (result.error == ErrorCode::duplicate_sequence) {
    cluster_.kafka().note("a retry of a removed batch");
    co_return true;
  }
  EXPECT_EQ(kafka::name_of(result.error), kafka::name_of(ErrorCode::none)) << result.message;
  EXPECT_EQ(result.base_offset, static_cast<std::int64_t>(base)) << name_;
  co_return true;
}

ports::Task<bool> PartitionClient::append_keyless() {
  std::vector<tests::KeyedRecord> records(1);
  records[0].value = std::string(200, 'h');
  stream::AppendRequest request;
  request.name = name_;
  request.content_type = cluster_.row(name_).config.content_type;
  request.producer = stream::ProducerClaim{topic_, 0, http_sequence_++};
  request.batch = {history_.append(records, {}, cluster_.now_ms()), 1};
  for (;;) {
    const auto reply = co_await cluster_.kafka().nodes().append(request);
    if (reply) {
      EXPECT_TRUE(reply->status == AppendStatus::appended ||
                  reply->status == AppendStatus::duplicate);
      durable_end_ = history_.end();
      co_return true;
    }
    co_await cluster_.world().pass(kClientRetryPause);
  }
}

/// Proposes the command itself. A delayed EndTxn request would end the next transaction, but the
/// command names its transaction.
ports::Task<bool> PartitionClient::end_transaction(std::size_t producer, bool commits) {
  if (!is_open(producer)) co_return false;
  const auto id = static_cast<std::uint64_t>(producers_[producer].who.id);
  const auto current = [this, id] { return *cluster_.kafka().view().transactions.find(id); };
  const stream::TransactionRow open = current();
  history_.decide(producers_[producer].who.id, commits);
  const CleanerCluster::MakeCommand make = [open, id, commits,
                                            now = cluster_.now_ms()](core::Life life) {
    return stream::EndTransaction{life, id, open.epoch, open.number, commits, false, now};
  };
  while (current().number == open.number && current().state == open.state) {
    co_await cluster_.try_to_propose(make);
  }
  while (current().number == open.number && !current().streams.empty()) {
    co_await cluster_.world().pass(milliseconds(5));
  }
  durable_end_ = history_.end();
  cluster_.kafka().note(commits ? "a commit" : "an abort");
  co_return true;
}

ports::Task<bool> PartitionClient::trim(core::Offset start) {
  start_ = start;
  for (;;) {
    const auto trimmed = co_await cluster_.kafka().nodes().trim(name_, start);
    if (trimmed) break;
    co_await cluster_.world().pass(kClientRetryPause);
  }
  cluster_.kafka().note("a trim");
  co_return true;
}

ports::Task<bool> PartitionClient::create_fork(std::string name, core::Offset offset) {
  stream::CreateRequest request;
  request.name = std::move(name);
  request.fork = stream::ForkRequest{.source = name_, .offset = offset};
  for (;;) {
    const auto made = co_await cluster_.kafka().nodes().create(request);
    if (made) {
      EXPECT_TRUE(made->status == stream::CreateStatus::created ||
                  made->status == stream::CreateStatus::existed);
      co_return true;
    }
    co_await cluster_.world().pass(kClientRetryPause);
  }
}

ports::Task<bool> PartitionClient::remove(std::string name) {
  for (;;) {
    const auto removed = co_await cluster_.kafka().nodes().remove(name);
    if (removed) break;
    co_await cluster_.world().pass(kClientRetryPause);
  }
  cluster_.kafka().note("a deleted fork");
  co_return true;
}

ports::Task<std::shared_ptr<PartitionClient>> PartitionClient::fork(std::string topic,
                                                                    core::Offset offset) {
  const auto child = std::make_shared<PartitionClient>(cluster_, topic, settings_);
  co_await create_fork(child->name_, offset);
  const CleanerCluster::MakeCommand configure = [id = cluster_.id_of(child->name_),
                                                 wanted = settings_](core::Life life) {
    return stream::ConfigureTopic{.life = life, .stream = id, .seen = {}, .wanted = wanted};
  };
  co_await cluster_.propose(configure);
  co_await child->start_producers(kTransactional);
  const std::optional<tests::CommittedRead> prefix = co_await child->reader_.fetch(start_);
  CHECK(prefix.has_value());
  EXPECT_EQ(prefix->end, offset);
  tests::RemovalLimits allowed = limits();
  allowed.is_complete = offset == history_.end();
  EXPECT_EQ(history_.check(*prefix, allowed), "") << "in the fork " << topic;
  const std::vector<const tests::KeyedRecord*> gone = history_.removed(*prefix);
  if (!gone.empty() && gone.back()->offset + 1 == offset) cluster_.kafka().note("a fork in a gap");
  child->history_ = history_.fork(topic, *prefix);
  child->start_ = start_;
  child->durable_end_ = child->fork_offset_ = offset;
  co_return child;
}

tests::RemovalLimits PartitionClient::limits() {
  const core::WallMs now = cluster_.now_ms();
  return {.floor = fork_offset_,
          .cleanable_ms = now - rules_.min_lag_ms,
          .expired_ms = now - rules_.delete_retention_ms};
}

ports::Task<tests::CommittedRead> PartitionClient::read(core::Offset from, bool is_http) {
  const core::WallMs began_ms = cluster_.now_ms();
  const core::Offset start = start_;
  const core::Offset stable = stable_end();
  const std::uint64_t revision = stream::cleaner_row(cluster_.row(name_)).revision;
  auto reading = is_http ? reader_.get(from) : reader_.fetch(from);
  const std::optional<tests::CommittedRead> result = co_await std::move(reading);
  EXPECT_TRUE(result || start_ > from) << name_ << " cannot be read from " << from;
  if (!result) co_return tests::CommittedRead();
  EXPECT_GE(result->end, stable) << name_;
  // As in Kafka, a reader that takes longer than delete.retention.ms may miss a tombstone.
  const bool is_unchanged = revision == stream::cleaner_row(cluster_.row(name_)).revision;
  const bool is_quick = cluster_.now_ms() - began_ms < rules_.delete_retention_ms;
  tests::RemovalLimits allowed = limits();
  allowed.is_complete = is_unchanged || (is_quick && start_ == start);
  EXPECT_EQ(history_.check(*result, allowed), "") << (is_http ? "over HTTP" : "by a consumer");
  if (!is_unchanged && allowed.is_complete) cluster_.kafka().note("a read during a pass");
  co_return *result;
}

void PartitionClient::check_backup(const PulledBackup& backup) {
  const stream::StreamRow& row = *backup.view.find(name_);
  tests::CommittedRead read{.start = row.start,
                            .end = std::max(row.start, history_.stable_end(row.end)),
                            .records = tests::committed_records(backup.batches(name_))};
  std::erase_if(read.records, [&read](const tests::KeyedRecord& record) {
    return record.offset < read.start || record.offset >= read.end;
  });
  EXPECT_EQ(history_.check(read, limits()), "") << "in a backup";
  if (stream::cleaner_row(row).revision > 0) cluster_.kafka().note("a compacted backup");
}

ports::Task<bool> PartitionClient::check_times(tests::CommittedRead read) {
  const std::vector<const tests::KeyedRecord*> gone = history_.removed(read);
  for (std::size_t i = 0; i < kTimeLookups && !gone.empty(); ++i) {
    const core::WallMs time = gone[cluster_.world().random().below(gone.size())]->timestamp;
    const std::int64_t found = co_await reader_.offset_at(time);
    const auto survivor = std::ranges::find_if(
        read.records, [time](const tests::KeyedRecord& one) { return one.timestamp >= time; });
    const std::int64_t expected =
        survivor == read.records.end() ? -1 : static_cast<std::int64_t>(survivor->offset);
    // A lookup also finds markers and aborted records.
    const bool is_hidden =
        found >= 0 && (found < expected || expected < 0) &&
        history_.entries().at(static_cast<std::size_t>(found)).state != EntryState::committed;
    EXPECT_TRUE(found == expected || is_hidden)
        << name_ << ": time " << time << " gives offset " << found << ", not " << expected;
  }
  co_return true;
}

std::set<std::string> PartitionClient::removed_values(const tests::CommittedRead& read) const {
  std::set<std::string> values;
  for (const tests::KeyedRecord* record : history_.removed(read)) {
    if (record->value) values.insert(*record->value);
  }
  const core::Offset floor = stream::fork_floor(cluster_.kafka().view(), cluster_.id_of(name_));
  for (core::Offset offset = std::max(floor, start_); offset < history_.end(); ++offset) {
    const tests::KeyedHistory::Entry& entry = history_.entries()[offset];
    if (entry.state == EntryState::aborted && entry.record.value)
      values.insert(*entry.record.value);
  }
  return values;
}

}  // namespace sim
