#include <algorithm>

#include "tests/streams/sim/kafka/transactions_world.h"

// Transactions on a simulated node, one thing at a time.

namespace sim {
namespace {

using kafka::TransactionalProducer;

class TransactionsTest : public StreamNodeWorld {
 public:
  TransactionsTest() {
    open();
    for (const char* topic : {"t", "u"}) {
      kafka::CreateTopicsRequest request;
      request.topics.emplace_back().name = topic;
      EXPECT_EQ(
          world.run(kNode, front->service.topics.create_topics(std::move(request))).at(0).error,
          ErrorCode::none);
    }
  }
  ~TransactionsTest() override {
    node.crash();
    front.reset();
  }

  void open() {
    front = std::make_unique<KafkaFront>(*node.engine(), 7);
    world.spawn(kNode, front->groups.janitor.run());
  }
  void restart() {
    node.crash();
    front.reset();
    node.start();
    wait_until_up();
    open();
  }

  TransactionalProducer begin(std::int32_t timeout_ms = 60'000) {
    kafka::ProducerIdRequest request;
    request.transactional_id = "p";
    request.timeout_ms = timeout_ms;
    const auto answer = world.run(kNode, front->transactions.begin(std::move(request)));
    EXPECT_EQ(answer.error, ErrorCode::none);
    return {"p", answer.id, answer.epoch};
  }
  ErrorCode join(const TransactionalProducer& who, const std::string& topic) {
    kafka::AddPartitionsRequest request{who, {{topic, {0}}}};
    const auto answer = world.run(kNode, front->transactions.join(std::move(request)));
    return answer.at(0).partitions.at(0).second;
  }
  ErrorCode end(const TransactionalProducer& who, bool commits) {
    return world.run(kNode, front->transactions.end({who, commits}));
  }
  ErrorCode produce(const std::string& topic, const std::string& bytes) {
    std::vector<drivers::ProducedBatch> batches{
        drivers::check_produced(topic, 0, bytes, 9, 1u << 20)};
    const auto answer = world.run(kNode, front->service.writer.produce(std::move(batches)));
    return answer.topics.at(0).partitions.at(0).error;
  }
  ErrorCode produce(const TransactionalProducer& who, std::int32_t first,
                    const std::string& value) {
    return produce("t", transactional_batch(who, first, value));
  }
  std::vector<std::string> read(bool is_committed = true, const std::string& topic = "t") {
    std::vector<std::string> values;
    for (std::int64_t position = 0;;) {
      const std::int64_t before = position;
      const auto answer =
          world.run(kNode, front->service.reader.fetch(fetch_of(topic, position, is_committed)));
      const auto& partition = answer.topics.at(0).partitions.at(0);
      EXPECT_EQ(partition.error, ErrorCode::none);
      for (std::string& one : committed_in(partition, position)) values.push_back(std::move(one));
      if (position == before) return values;
    }
  }
  /// As HTTP shows it.
  std::string text(const std::string& name = "t/0") {
    stream::ReadRequest request;
    request.name = name;
    request.max_bytes = 1 << 20;
    std::string all;
    for (;;) {
      const auto reply = world.run(kNode, front->committed.read(request));
      EXPECT_TRUE(reply);
      for (const stream::BatchSlice& slice : reply->slices) {
        EXPECT_TRUE(stream::append_values(slice, stream::Join::raw, all));
      }
      if (reply->up_to_date() || reply->next == reply->start) return all;
      request.from = stream::ReadStart::offset;
      request.offset = reply->next;
    }
  }
  kafka::TransactionOffsetsRequest positions(const TransactionalProducer& who,
                                             std::int64_t offset) {
    kafka::TransactionOffsetsRequest request{who, {}};
    request.commit.group = "g";
    auto& topic = request.commit.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().offset = offset;
    return request;
  }
  std::pair<ErrorCode, std::int64_t> committed(bool wants_stable) {
    kafka::OffsetFetchRequest request;
    request.wants_stable = wants_stable;
    request.groups.push_back({"g", std::vector<kafka::OffsetFetchRequest::Topic>{{"t", {0}}}});
    const auto answer = world.run(kNode, front->groups.commits.offsets(std::move(request)));
    const auto& partition = answer.groups.at(0).topics.at(0).partitions.at(0);
    return {partition.error, partition.offset};
  }
  bool is_over() {
    return world.run_until(
        [this] { return view().endings.empty() && view().participations.empty(); }, seconds(30));
  }

  std::unique_ptr<KafkaFront> front;
};

const std::vector<std::string> kNothing;

TEST_F(TransactionsTest, RecordsCountOnceTheirTransactionIsCommitted) {
  const TransactionalProducer who = begin();
  EXPECT_EQ(produce(who, 0, "early"), ErrorCode::invalid_txn_state);
  ASSERT_EQ(join(who, "t"), ErrorCode::none);
  ASSERT_EQ(produce(who, 0, "a"), ErrorCode::none);
  const std::string_view plain = "x";
  ASSERT_EQ(produce("t", stream::frame_batch({&plain, 1}, 0).bytes), ErrorCode::none);
  EXPECT_EQ(read(), kNothing);
  EXPECT_EQ(read(false), (std::vector<std::string>{"a", "x"}));
  EXPECT_EQ(text(), "");
  ASSERT_EQ(end(who, true), ErrorCode::none);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(read(), (std::vector<std::string>{"a", "x"}));
  EXPECT_EQ(text(), "ax");
  EXPECT_EQ(end(who, true), ErrorCode::none) << "asked again, since the answer was lost";
  EXPECT_EQ(end(who, false), ErrorCode::invalid_txn_state);
}

// Or who began there would never see them.
TEST_F(TransactionsTest, WhoBeginsAtTheTailBeginsBeforeWhatIsOpen) {
  const TransactionalProducer who = begin();
  ASSERT_EQ(join(who, "t"), ErrorCode::none);
  ASSERT_EQ(produce(who, 0, "a"), ErrorCode::none);
  EXPECT_EQ(world.run(kNode, front->committed.facts("t/0"))->tail, 0u);
  stream::ReadRequest now;
  now.name = "t/0";
  now.from = stream::ReadStart::now;
  now.max_bytes = 1 << 20;
  const auto reply = world.run(kNode, front->committed.read(now));
  EXPECT_EQ(reply->next, 0u);
  EXPECT_TRUE(reply->slices.empty() && reply->up_to_date());
  ASSERT_EQ(end(who, true), ErrorCode::none);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(world.run(kNode, front->committed.facts("t/0"))->tail, 2u);
  EXPECT_EQ(world.run(kNode, front->committed.read(now))->next, 2u);
}

TEST_F(TransactionsTest, WhatIsOpenStaysOpenThroughCrashesAndUploads) {
  const TransactionalProducer who = begin();
  std::int32_t sequence = 0;
  for (const bool commits : {true, false}) {
    ASSERT_EQ(join(who, "t"), ErrorCode::none);
    ASSERT_EQ(produce(who, sequence++, "a"), ErrorCode::none);
    world.run_for(seconds(1));                                  // It is in a data object now...
    ASSERT_EQ(produce(who, sequence++, "b"), ErrorCode::none);  // ...and this is not.
    restart();
    EXPECT_EQ(read().size(), commits ? 0u : 2u);
    ASSERT_EQ(end(who, commits), ErrorCode::none);
    ASSERT_TRUE(is_over());
    restart();
    EXPECT_EQ(read(), (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(text(), "ab");
  }
}

/// Whatever died in between: the decision is what counts.
TEST_F(TransactionsTest, ADecisionOutlivesACrashAtAnyStep) {
  std::vector<std::string> expected;
  TransactionalProducer who = begin();
  for (std::uint64_t step = 1; step < 60; step += 2) {
    const std::string value = std::to_string(step);
    ASSERT_EQ(join(who, "t"), ErrorCode::none);
    ASSERT_EQ(produce(who, static_cast<std::int32_t>(expected.size()), value), ErrorCode::none);
    ASSERT_EQ(end(who, true), ErrorCode::none);
    expected.push_back(value);
    const std::uint64_t until = world.steps() + step;
    (void)world.run_until([&] { return world.steps() >= until; }, seconds(1));
    restart();
    ASSERT_TRUE(is_over());
    ASSERT_EQ(read(), expected) << step;
  }
}

/// P24
TEST_F(TransactionsTest, WhoIsFencedWritesNothingMore) {
  const TransactionalProducer first = begin();
  ASSERT_EQ(join(first, "t"), ErrorCode::none);
  ASSERT_EQ(produce(first, 0, "a"), ErrorCode::none);
  const TransactionalProducer second = begin();
  EXPECT_EQ(second.id, first.id);
  EXPECT_GT(second.epoch, first.epoch);
  EXPECT_EQ(end(first, true), ErrorCode::producer_fenced);
  EXPECT_EQ(join(first, "t"), ErrorCode::producer_fenced);
  ASSERT_EQ(join(second, "t"), ErrorCode::none);
  EXPECT_EQ(produce(first, 1, "b"), ErrorCode::invalid_producer_epoch);
  ASSERT_EQ(produce(second, 0, "c"), ErrorCode::none);
  ASSERT_EQ(end(second, true), ErrorCode::none);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(produce(second, 1, "late"), ErrorCode::invalid_txn_state);
  EXPECT_EQ(produce(second, 0, "c"), ErrorCode::none) << "a repeat is no late one";
  EXPECT_EQ(read(), std::vector<std::string>{"c"});
}

TEST_F(TransactionsTest, ATransactionThatNobodyEndsIsAborted) {
  const TransactionalProducer who = begin(5'000);
  ASSERT_EQ(join(who, "t"), ErrorCode::none);
  ASSERT_EQ(produce(who, 0, "a"), ErrorCode::none);
  world.run_for(seconds(3));
  EXPECT_FALSE(view().participations.empty());
  ASSERT_TRUE(is_over());
  EXPECT_EQ(end(who, true), ErrorCode::producer_fenced);
  EXPECT_EQ(read(), kNothing);
  EXPECT_EQ(read(false), std::vector<std::string>{"a"});
}

TEST_F(TransactionsTest, PositionsOfAGroupCountWithTheirTransaction) {
  const TransactionalProducer who = begin();
  for (const bool commits : {true, false}) {
    ASSERT_EQ(world.run(kNode, front->transactions.join_offsets({who, "g"})), ErrorCode::none);
    const std::int64_t offset = commits ? 5 : 9;
    const auto answer =
        world.run(kNode, front->groups.commits.commit_in_transaction(positions(who, offset)));
    ASSERT_EQ(answer.topics.at(0).partitions.at(0).second, ErrorCode::none);
    EXPECT_EQ(committed(true).first, ErrorCode::unstable_offset_commit);
    EXPECT_EQ(committed(false).second, commits ? -1 : 5);
    restart();
    EXPECT_EQ(committed(true).first, ErrorCode::unstable_offset_commit);
    ASSERT_EQ(end(who, commits), ErrorCode::none);
    ASSERT_TRUE(is_over());
    EXPECT_EQ(committed(true), (std::pair<ErrorCode, std::int64_t>{ErrorCode::none, 5}));
  }
  const auto late =
      world.run(kNode, front->groups.commits.commit_in_transaction(positions(who, 11)));
  EXPECT_EQ(late.topics.at(0).partitions.at(0).second, ErrorCode::invalid_txn_state);
}

TEST_F(TransactionsTest, AStreamIsNotClosedInTheMiddleOfATransaction) {
  const TransactionalProducer who = begin();
  ASSERT_EQ(join(who, "t"), ErrorCode::none);
  EXPECT_EQ(close("t/0").error().code, core::Errc::unavailable);
  ASSERT_EQ(end(who, true), ErrorCode::none);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(close("t/0")->status, AppendStatus::closed);
}

TEST_F(TransactionsTest, WhoWaitsForATopicHearsOfWhatIsDecided) {
  class Tail final : public drivers::TailListener {
   public:
    void on_tail(std::shared_ptr<const stream::TailUpdate> update) override { tail = update->tail; }
    core::Offset tail = 0;
  };
  const auto tail = std::make_shared<Tail>();
  const TransactionalProducer who = begin();
  ASSERT_EQ(join(who, "t"), ErrorCode::none);
  front->committed.follow("t/0", tail);
  ASSERT_EQ(produce(who, 0, "a"), ErrorCode::none);
  EXPECT_EQ(tail->tail, 0u);
  ASSERT_EQ(end(who, true), ErrorCode::none);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(tail->tail, 2u);
}

/// Whatever its producer does afterwards, in the parent or in the fork.
TEST_F(TransactionsTest, WhatAForkInheritsOfAnOpenTransactionNeverCounts) {
  for (const bool commits : {true, false}) {
    const std::string name = commits ? "after" : "before";
    const TransactionalProducer who = begin();
    ASSERT_EQ(join(who, "t"), ErrorCode::none);
    ASSERT_EQ(produce(who, 0, "half"), ErrorCode::none);
    stream::CreateRequest fork;
    fork.name = name;
    fork.at_ms = timers.wall_now();
    fork.fork = stream::ForkRequest{.source = "t/0", .offset = std::nullopt};
    ASSERT_TRUE(world.run(kClient, node.create(fork)));
    ASSERT_EQ(end(who, commits), ErrorCode::none);
    ASSERT_TRUE(is_over());

    ASSERT_EQ(join(who, name), ErrorCode::none);
    ASSERT_EQ(produce(name, transactional_batch(who, 0, "whole")), ErrorCode::none);
    ASSERT_EQ(end(who, true), ErrorCode::none);
    ASSERT_TRUE(is_over());
    for (int round = 0; round < 2; ++round) {
      const std::vector<std::string> told = read(true, name);
      ASSERT_FALSE(told.empty());
      EXPECT_EQ(told.back(), "whole");
      EXPECT_EQ(std::count(told.begin(), told.end(), "half"), commits ? 0 : 1) << "of before";
      EXPECT_EQ(text(name), commits ? "whole" : "halfwhole");
      world.run_for(seconds(2));  // From data objects, where the parent's marker is beside it.
      restart();
    }
  }
}

}  // namespace
}  // namespace sim
