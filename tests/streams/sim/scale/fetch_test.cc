#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "tests/streams/sim/scale/wide_topic.h"

namespace sim {
namespace {
namespace fetch_test {

using Counts = std::map<std::int32_t, std::size_t>;
using kafka::FetchRequest;

/// The number of records in each partition of a response.
Counts counts_in(const kafka::FetchAnswer& response) {
  Counts counts;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      std::int64_t position = 0;
      counts[one.index] = committed_in(one, position).size();
    }
  }
  return counts;
}

class FetchTest : public WideTopic {
 protected:
  kafka::FetchAnswer fetch(FetchRequest request, drivers::FetchClient reader = {}) {
    return run(front->service.reader.fetch(std::move(request), std::move(reader)));
  }
  kafka::FetchAnswer open_session(drivers::FetchClient reader = {}) {
    FetchRequest request = fetch_from(0);
    request.session_epoch = FetchRequest::kNewSession;
    request.max_wait_ms = 0;
    kafka::FetchAnswer response = fetch(request, std::move(reader));
    id = response.session_id;
    epoch = 0;
    return response;
  }
  FetchRequest next(std::vector<FetchRequest::Partition> changed = {}) {
    FetchRequest request = fetch_from(0);
    request.topics[0].partitions = std::move(changed);
    request.session_id = id;
    request.session_epoch = ++epoch;
    return request;
  }
  void slow_store(core::Time latency) {
    store.faults().least_latency = store.faults().most_latency = latency;
  }

  std::int32_t id = 0;
  std::int32_t epoch = 0;
};

TEST_F(FetchTest, ASlowPartitionDoesNotDelayTheOthersAndIsCachedForTheNextFetch) {
  store_object({0}, 100'000);
  restart();
  produce({1}, batch_of(1));
  slow_store(seconds(2));
  const core::Time began = world.now();
  const auto response = fetch(fetch_from(0));
  EXPECT_EQ(counts_in(response), (Counts{{0, 0}, {1, 1}, {2, 0}}));
  EXPECT_EQ(response.topics.at(0).partitions.at(0).high_watermark, 1);
  EXPECT_LT(world.now() - began, milliseconds(500));
  world.run_for(seconds(5));
  EXPECT_EQ(counts_in(fetch(fetch_from(0))).at(0), 1U);
}

TEST_F(FetchTest, AResponseHasABatchEvenIfTheStoreIsSlowerThanTheWaitTime) {
  store_object(indexes, 100);
  restart();
  slow_store(seconds(2));
  EXPECT_EQ(counts_in(fetch(fetch_from(0))).at(2), 1U);
}

TEST_F(FetchTest, AHungReadDelaysTheOtherPartitionsNeitherPastTheWaitTimeNorPastTheirRecords) {
  store_object({0}, 100);
  restart();
  slow_store(seconds(15));
  const core::Time began = world.now();
  EXPECT_EQ(counts_in(fetch(fetch_from(0))), (Counts{{0, 0}, {1, 0}, {2, 0}}));
  EXPECT_LT(world.now() - began, milliseconds(600));

  FetchRequest request = fetch_from(0);
  request.max_wait_ms = 10'000;
  std::optional<kafka::FetchAnswer> response;
  world.spawn(kNode, ports::store_result(front->service.reader.fetch(request), response));
  world.run_for(seconds(1));
  produce({1}, batch_of(1));
  ASSERT_TRUE(world.run_until([&response] { return response.has_value(); }, milliseconds(300)));
  EXPECT_EQ(counts_in(*response), (Counts{{0, 0}, {1, 1}, {2, 0}}));
}

TEST_F(FetchTest, AFetchWaitsOnlyWhileItsLimitsAllowLessThanItsMinimumOfTheBacklog) {
  for (int i = 0; i < 10; ++i) produce({0}, batch_of(1'000));
  const auto waits = [this](std::int32_t min, std::int32_t max, std::int32_t partition_max) {
    FetchRequest request = fetch_from(0);
    request.min_bytes = min;
    request.max_bytes = max;
    request.topics[0].partitions[0].max_bytes = partition_max;
    if (partition_max == 0) request.topics.clear();
    const core::Time began = world.now();
    fetch(request);
    return world.now() - began >= milliseconds(500);
  };
  EXPECT_FALSE(waits(5'000, 50'000, 5'000));
  EXPECT_TRUE(waits(5'001, 50'000, 5'000));
  EXPECT_FALSE(waits(50'000, 5'000, 50'000));
  EXPECT_TRUE(waits(50'000, 50'000, 50'000));
  EXPECT_FALSE(waits(1, 50'000, 0));
}

TEST_F(FetchTest, AWaitingFetchHoldsNoRecordsAndAResponseWaitsForRoom) {
  const auto memory =
      std::make_shared<ports::RequestMemory>(1 << 20, [this] { return world.now(); });
  ports::MemoryHold other(ports::MemoryAccount(memory, "a", [] {}));
  ports::MemoryHold records(ports::MemoryAccount(memory, "a", [] {}));
  produce({0}, batch_of(100'000));
  FetchRequest request = fetch_from(0);
  request.min_bytes = 150'000;
  request.max_wait_ms = 10'000;
  std::optional<kafka::FetchAnswer> response;
  world.spawn(kNode,
              ports::store_result(front->service.reader.fetch(request, {}, &records), response));
  world.run_for(seconds(1));
  EXPECT_EQ(memory->stats().held_bytes, 0U);
  ASSERT_TRUE(other.resize(1 << 20));
  produce({1}, batch_of(100'000));
  world.run_for(seconds(1));
  ASSERT_FALSE(response);
  other.release();
  world.run_for(milliseconds(100));
  EXPECT_EQ(counts_in(response.value()), (Counts{{0, 1}, {1, 1}, {2, 0}}));
  EXPECT_GE(memory->stats().held_bytes, 200'000U);
}

TEST_F(FetchTest, PartitionsBeyondTheResponsesLimitAreNotRead) {
  store_object(indexes, 600'000);
  restart();
  FetchRequest request = fetch_from(0);
  request.max_bytes = 1'000;
  EXPECT_EQ(counts_in(fetch(request)), (Counts{{0, 1}, {1, 0}, {2, 0}}));
  EXPECT_EQ(engine().status().block_stats().block_misses, 1U);
}

TEST_F(FetchTest, ASessionReturnsAndExaminesOnlyChangedPartitions) {
  EXPECT_EQ(counts_in(open_session()).size(), 3U);
  ASSERT_NE(id, 0);
  EXPECT_EQ(counts_in(fetch(next())), Counts{});
  std::optional<kafka::FetchAnswer> response;
  world.spawn(kNode, ports::store_result(front->service.reader.fetch(next()), response));
  world.run_for(milliseconds(50));
  const std::uint64_t reads = engine().status().stats().reads;
  produce({1}, batch_of(1));
  ASSERT_TRUE(world.run_until([&response] { return response.has_value(); }, milliseconds(50)));
  EXPECT_EQ(counts_in(*response), (Counts{{1, 1}}));
  EXPECT_EQ(response->session_id, id);
  EXPECT_EQ(engine().status().stats().reads, reads + 1);
  EXPECT_EQ(counts_in(fetch(next())), (Counts{{1, 1}})) << "the client has not advanced";
  EXPECT_EQ(counts_in(fetch(next({{1, -1, 1, 1 << 20}}))), Counts{});
}

TEST_F(FetchTest, ASessionServesItsPartitionsInTurn) {
  open_session();
  for (int i = 0; i < 3; ++i) produce(indexes, batch_of(1));
  Counts served;
  for (int i = 0; i < 3; ++i) {
    FetchRequest request = next();
    request.max_bytes = 1;
    for (const auto& [index, records] : counts_in(fetch(request))) served[index] += records;
  }
  EXPECT_EQ(served, (Counts{{0, 1}, {1, 1}, {2, 1}}));
}

TEST_F(FetchTest, AForgottenPartitionLeavesTheSessionUntilItIsAddedAgain) {
  open_session();
  produce({0, 2}, batch_of(1));
  FetchRequest request = next();
  request.forgotten = {{"t", {}, {{.index = 0}}}};
  EXPECT_EQ(counts_in(fetch(request)), (Counts{{2, 1}}));
  produce({0}, batch_of(1));
  EXPECT_EQ(counts_in(fetch(next({{0, -1, 0, 1 << 20}, {2, -1, 1, 1 << 20}}))), (Counts{{0, 2}}));
}

TEST_F(FetchTest, ASessionRefusesAnotherEpochTokenOrVersion) {
  const drivers::FetchClient reader{"reader", {{permit::Right::read, "t"}}};
  open_session(reader);
  const FetchRequest valid = next();
  EXPECT_EQ(fetch(valid, {"other", reader.grants}).error, ErrorCode::fetch_session_id_not_found);
  EXPECT_EQ(fetch(valid, {"reader", {}}).error, ErrorCode::fetch_session_id_not_found);
  FetchRequest with_ids = valid;
  with_ids.has_topic_ids = true;
  EXPECT_EQ(fetch(with_ids, reader).error, ErrorCode::fetch_session_topic_id_error);
  EXPECT_EQ(fetch(valid, reader).error, ErrorCode::none);
  EXPECT_EQ(fetch(valid, reader).error, ErrorCode::invalid_fetch_session_epoch);
}

TEST_F(FetchTest, ADeletedTopicEndsTheSessionAndItsSuccessorIsFound) {
  open_session();
  kafka::DeleteTopicsRequest deletion{{{.name = "t", .id = {}}}};
  ASSERT_EQ(run(front->service.topics.delete_topics(deletion)).at(0).error, ErrorCode::none);
  const auto response = fetch(next());
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error, ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(response.session_id, 0);
  create_topic();
  produce({2}, batch_of(1));
  EXPECT_EQ(counts_in(fetch(fetch_from(0))).at(2), 1U);
}

TEST_F(FetchTest, SessionsAreLimitedAndIdleOnesExpire) {
  for (std::size_t i = 0; i < drivers::FetchSessions::kMaxSessions; ++i)
    ASSERT_NE(open_session().session_id, 0);
  const FetchRequest in_old_session = next();
  EXPECT_EQ(counts_in(open_session()).size(), 3U);
  EXPECT_EQ(id, 0);
  world.run_for(drivers::FetchSessions::kIdleTimeout + seconds(1));
  EXPECT_NE(open_session().session_id, 0);
  EXPECT_EQ(fetch(in_old_session).error, ErrorCode::fetch_session_id_not_found);
}

TEST_F(FetchTest, ASequentialReaderRarelyWaitsForTheStore) {
  constexpr std::int64_t kRecords = 100;
  for (int i = 0; i < kRecords; ++i) store_object({0}, 600'000);
  restart();
  const core::Time began = world.now();
  FetchRequest request = fetch_from(0);
  request.topics[0].partitions.resize(1);
  for (std::int64_t& offset = request.topics[0].partitions[0].offset; offset < kRecords;) {
    ASSERT_FALSE(committed_in(fetch(request).topics.at(0).partitions.at(0), offset).empty());
  }
  EXPECT_LT(world.now() - began, 20 * kRoundTrip);
}

}  // namespace fetch_test
}  // namespace
}  // namespace sim
