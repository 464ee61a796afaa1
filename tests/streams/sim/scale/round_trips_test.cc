#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>

#include "streams/node/fsck/checker.h"
#include "tests/streams/sim/scale/wide_topic.h"

// An operation on ten times the partitions needs no more round trips, and ten times the work.

namespace sim {
namespace {
namespace round_trips_test {

constexpr int kObjects = 6;
constexpr std::size_t kRecordBytes = 3'000;  // No object is small enough to come with its index.

void fetch_all(WideTopic& wide) {
  const auto response = wide.run(wide.front->service.reader.fetch(wide.fetch_from(0)));
  for (const auto& one : response.topics.at(0).partitions) {
    std::int64_t position = 0;
    EXPECT_EQ(committed_in(one, position).size(), std::size_t{kObjects});
  }
}

void list_offsets(WideTopic& wide) {
  kafka::ListOffsetsRequest request{.topics = {{"t", {}}}};
  for (const std::int32_t index : wide.indexes)
    request.topics[0].partitions.push_back({index, -1, 1});
  const auto response = wide.run(wide.front->service.offsets.list_offsets(request));
  for (const auto& one : response.topics.at(0).partitions) EXPECT_EQ(one.offset, 0);
}

void describe_producers(WideTopic& wide) {
  const kafka::DescribeProducersRequest request{{{"t", wide.indexes}}};
  WideTopic::expect_no_error(wide.run(wide.front->service.producers.describe_producers(request)));
}

void delete_records(WideTopic& wide) {
  wide.produce(wide.indexes, wide.batch_of(1));
  kafka::DeleteRecordsRequest request{{{"t", {}}}};
  for (const std::int32_t index : wide.indexes) request.topics[0].partitions.push_back({index, -1});
  const auto response = wide.run(wide.front->service.topics.delete_records(request));
  for (const auto& one : response.topics.at(0).partitions)
    EXPECT_EQ(one.low_watermark, kObjects + 1);
}

void transact(WideTopic& wide) {
  const auto id = wide.run(wide.front->transactions.begin({"p", 60'000}));
  const kafka::TransactionalProducer producer{"p", id.id, id.epoch};
  (void)wide.run(wide.front->transactions.join({producer, {{"t", wide.indexes}}}));
  wide.produce(wide.indexes, transactional_batch(producer, 0, "value"));
  EXPECT_EQ(wide.run(wide.front->transactions.end({producer, true})), ErrorCode::none);
  EXPECT_TRUE(wide.world.run_until([&wide] { return wide.view().endings.empty(); }));
}

void merge(WideTopic& wide) {
  wide.node.options().engine.compact_count = kObjects;
  wide.restart();
  EXPECT_TRUE(wide.world.run_until([&wide] { return wide.view().find("t/1")->extents.size() == 1; },
                                   seconds(60)));
}

void check_objects(WideTopic& wide) {
  drivers::FindingSink sink([](const drivers::Finding& one) -> core::Result<void> {
    EXPECT_FALSE(one.is_damage) << line_of(one);
    return {};
  });
  SimLog link(wide.world, wide.log, wide.executor());
  drivers::Checker checker(link, sink);
  EXPECT_TRUE(wide.run(checker.check_log()));
  EXPECT_TRUE(wide.run(checker.check_objects(wide.store)));
  EXPECT_GT(sink.counts().bytes, kObjects * kRecordBytes * wide.indexes.size());
}

const std::map<std::string, std::function<void(WideTopic&)>> kOperations{
    {"Fetch", fetch_all},
    {"ListOffsets", list_offsets},
    {"DescribeProducers", describe_producers},
    {"DeleteRecords", delete_records},
    {"Transaction", transact},
    {"Merge", merge},
    {"Fsck", check_objects}};

struct Cost {
  std::int64_t round_trips = 0;
  std::uint64_t reads = 0;
  std::uint64_t steps = 0;
};

Cost cost_of(WideTopic& wide, const std::function<void(WideTopic&)>& operation) {
  const core::Time began = wide.world.now();
  const Cost before{0, wide.store.counters().reads, wide.world.steps()};
  operation(wide);
  return {(wide.world.now() - began) / WideTopic::kRoundTrip,
          wide.store.counters().reads - before.reads, wide.world.steps() - before.steps};
}

Cost cold_cost(const std::string& operation, std::int32_t partitions) {
  WideTopic wide(partitions);
  for (int i = 0; i < kObjects; ++i) wide.store_object(wide.indexes, kRecordBytes);
  wide.restart();
  wide.world.run_for(seconds(3));  // Archiving the start reads markers.
  return cost_of(wide, kOperations.at(operation));
}

class RoundTripsTest : public ::testing::TestWithParam<std::string> {};

TEST_P(RoundTripsTest, DoNotGrowWithThePartitions) {
  const Cost few = cold_cost(GetParam(), 30);
  const Cost many = cold_cost(GetParam(), 300);
  // The node's periodic work can add a few requests.
  EXPECT_LE(many.round_trips, few.round_trips + 3);
  EXPECT_LE(many.reads, few.reads + 3);
  EXPECT_LE(many.steps, 11 * few.steps);
}

INSTANTIATE_TEST_SUITE_P(Cold, RoundTripsTest,
                         ::testing::Values("Fetch", "ListOffsets", "DescribeProducers",
                                           "DeleteRecords", "Transaction", "Merge", "Fsck"),
                         [](const auto& one) { return one.param; });

TEST(ColdFetchTest, TakesTwoRoundTripsAndTwoReadsOfEachObject) {
  const Cost cost = cold_cost("Fetch", 200);
  EXPECT_EQ(cost.round_trips, 2);
  EXPECT_EQ(cost.reads, 2U * kObjects);
}

TEST(ColdUploadTest, ReadsTheProducersOfAllPartitionsTogether) {
  const auto cost_with = [](std::int32_t partitions) {
    WideTopic wide(partitions);
    for (const std::int32_t index : wide.indexes) wide.store_object({index}, 1);
    wide.produce(wide.indexes, wide.batch_of(1));
    wide.restart();
    return cost_of(wide, [](WideTopic& one) {
      EXPECT_TRUE(one.world.run_until([&one] { return one.view().find("t/0")->end == 2; }));
    });
  };
  EXPECT_LE(cost_with(30).round_trips, cost_with(3).round_trips + 3);
}

}  // namespace round_trips_test
}  // namespace
}  // namespace sim
