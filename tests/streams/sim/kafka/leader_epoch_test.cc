#include <string>
#include <vector>

#include "streams/kafka/kafka_service.h"
#include "streams/model/features.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Fetches that name a leader epoch, while the partition's epoch changes.

namespace sim {
namespace {
namespace leader_epoch_test {

using kafka::ErrorCode;
using Fetched = kafka::FetchAnswer::Partition;

class LeaderEpochTest : public StreamClusterWorld {
 protected:
  explicit LeaderEpochTest(std::uint32_t level = cluster::kNewestFormat) {
    for (const core::NodeId id : {kFirst, kSecond}) {
      node(id).options().kafka = "simulated:9092";
      node(id).options().newest_format = level;
      start(id);
    }
    EXPECT_TRUE(client(kFirst).create("t"));
  }

  /// Sends a fetch to node `id`, and calls `meanwhile` while the fetch waits for records.
  template <class Action>
  Fetched fetch(core::NodeId id, std::int32_t epoch, std::int64_t offset, Action meanwhile) {
    drivers::KafkaService service(*node(id).engine(), {});
    kafka::FetchRequest request;
    request.max_wait_ms = 5'000;
    request.min_bytes = 1;
    request.topics.push_back({topic, {}, {{0, epoch, offset, 1 << 20}}});
    std::vector<kafka::FetchAnswer> responses;
    begin(id, service.reader.fetch(std::move(request)), responses);
    world.run_for(milliseconds(100));
    meanwhile();
    EXPECT_TRUE(world.run_until([&] { return !responses.empty(); }, seconds(10)));
    return responses.at(0).topics.at(0).partitions.at(0);
  }
  Fetched fetch(core::NodeId id, std::int32_t epoch, std::int64_t offset) {
    return fetch(id, epoch, offset, [] {});
  }

  kafka::LeaderEpochAnswer::Partition end_of(core::NodeId id, std::int32_t epoch) {
    drivers::KafkaService service(*node(id).engine(), {});
    kafka::LeaderEpochRequest request;
    request.topics.push_back({topic, {{0, -1, epoch}}});
    return world.run(id, service.offsets.leader_epoch(std::move(request)))
        .topics.at(0)
        .partitions.at(0);
  }

  /// Writes offset 0 at epoch 1 on the first node, and offset 1 at epoch 2 on the second.
  void write_on_both_nodes() {
    ASSERT_TRUE(client(kFirst).append("t", "old"));
    transfer("t", kFirst, kSecond);
    ASSERT_TRUE(client(kSecond).append("t", "new"));
  }

  /// The transfer to the second node stays pending until the store is writable again.
  void begin_stalled_transfer() {
    ASSERT_TRUE(client(kFirst).append("t", "old"));
    store.faults().is_read_only = true;
    ASSERT_TRUE(world.run(kClient, node(kFirst).transfer("t", kSecond)));
    ASSERT_TRUE(world.run_until([this] { return view(kSecond).transfers.size() == 1; }));
  }

  std::string topic = "t";
};

TEST_F(LeaderEpochTest, AFetchWithTheEpochBeforeATransferGetsTheLeaderInsteadOfRecords) {
  write_on_both_nodes();
  for (const std::int32_t epoch : {0, 1}) {
    for (const std::int64_t offset : {0, 1, 2, 100}) {
      const Fetched fetched = fetch(kSecond, epoch, offset);
      EXPECT_EQ(fetched.error, ErrorCode::fenced_leader_epoch) << epoch << " at " << offset;
      EXPECT_TRUE(fetched.records.empty());
      const kafka::Leader leader = fetched.leader.value_or(kafka::Leader{});
      EXPECT_EQ(leader.id, 2);
      EXPECT_EQ(leader.epoch, 2);
    }
  }
  EXPECT_EQ(fetch(kFirst, 1, 0).error, ErrorCode::not_leader_or_follower);
}

TEST_F(LeaderEpochTest, AFetchWithTheCurrentEpochANewerOneOrNoneGetsRecords) {
  write_on_both_nodes();
  for (const std::int32_t epoch : {2, 3, -1}) {
    const Fetched fetched = fetch(kSecond, epoch, 1);
    EXPECT_EQ(fetched.error, ErrorCode::none) << epoch;
    EXPECT_FALSE(fetched.records.empty()) << epoch;
  }
}

TEST_F(LeaderEpochTest, TheFirstAppendAfterATransferFencesNoConsumer) {
  transfer("t", kFirst, kSecond);
  const Fetched fetched =
      fetch(kSecond, 2, 0, [this] { EXPECT_TRUE(client(kSecond).append("t", "new")); });
  EXPECT_EQ(fetched.error, ErrorCode::none);
  EXPECT_FALSE(fetched.records.empty());
}

TEST_F(LeaderEpochTest, AFetchIsFencedIfTheEpochRisesWhileItWaits) {
  begin_stalled_transfer();
  const Fetched fetched = fetch(kSecond, 1, 0, [this] { store.faults().is_read_only = false; });
  EXPECT_EQ(fetched.error, ErrorCode::fenced_leader_epoch);
  EXPECT_TRUE(fetched.records.empty());
}

TEST_F(LeaderEpochTest, TheOldOwnerLeadsUntilATransferEndsAndThenNamesTheNewLeaderAndEpoch) {
  begin_stalled_transfer();
  for (const core::NodeId id : {kFirst, kSecond}) {
    drivers::KafkaService service(*node(id).engine(), {});
    const auto partition =
        world.run(id, service.cluster.metadata({})).topics.at(0).partitions.at(0);
    EXPECT_EQ(std::pair(partition.leader, partition.leader_epoch), std::pair(1, 1));
  }
  const Fetched fetched = fetch(kFirst, 1, 0, [this] { store.faults().is_read_only = false; });
  EXPECT_EQ(fetched.error, ErrorCode::not_leader_or_follower);
  ASSERT_TRUE(fetched.leader);
  EXPECT_EQ(std::pair(fetched.leader->id, fetched.leader->epoch), std::pair(2, 2));
}

/// Below kOpeningAhead, a new stream has epoch 0 until its first append.
class FirstEpochTest : public LeaderEpochTest, public testing::WithParamInterface<std::uint32_t> {
 protected:
  FirstEpochTest() : LeaderEpochTest(GetParam()) {}
};

INSTANTIATE_TEST_SUITE_P(Levels, FirstEpochTest,
                         testing::Values(stream::feature::kOpeningAhead.level - 1,
                                         cluster::kNewestFormat));

TEST_P(FirstEpochTest, TheFirstAppendNeitherFencesAConsumerNorLooksLikeATruncation) {
  const Fetched fetched =
      fetch(kFirst, 0, 0, [this] { EXPECT_TRUE(client(kFirst).append("t", "first")); });
  EXPECT_EQ(fetched.error, ErrorCode::none);
  EXPECT_FALSE(fetched.records.empty());
  EXPECT_EQ(end_of(kFirst, 0).end, 1);
  write_on_both_nodes();
  EXPECT_EQ(end_of(kSecond, 0).epoch, 0);
  EXPECT_EQ(end_of(kSecond, 0).end, 2);
}

TEST_P(FirstEpochTest, TheFirstAppendDoesNotChangeTheEpochInMetadata) {
  drivers::KafkaService service(*node(kFirst).engine(), {});
  const auto reported = [&] {
    return world.run(kFirst, service.cluster.metadata({}))
        .topics.at(0)
        .partitions.at(0)
        .leader_epoch;
  };
  EXPECT_EQ(reported(), 1);
  EXPECT_EQ(end_of(kFirst, 1).end, 0);
  EXPECT_EQ(end_of(kFirst, 2).end, -1);
  ASSERT_TRUE(client(kFirst).append("t", "first"));
  EXPECT_EQ(reported(), 1);
  write_on_both_nodes();
  EXPECT_EQ(reported(), 2);
}

TEST_F(LeaderEpochTest, AForkBeginsWithTheEpochAfterThatOfItsInheritedRecords) {
  ASSERT_TRUE(client(kFirst).append("t", "inherited"));
  stream::CreateRequest request;
  request.name = topic = "f";
  request.at_ms = timers.wall_now();
  request.fork = stream::ForkRequest{.source = "t", .offset = 1};
  ASSERT_TRUE(world.run(kClient, node(kFirst).create(request)));
  const core::NodeId leader = owner(kFirst, "f");
  EXPECT_FALSE(fetch(leader, 1, 0).records.empty());
  ASSERT_TRUE(client(leader).append("f", "own"));
  EXPECT_FALSE(fetch(leader, 1, 1).records.empty());
  EXPECT_EQ(fetch(leader, 0, 0).error, ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(end_of(leader, 0).end, 1);
}

TEST_F(LeaderEpochTest, OnlyAConnectionsFirstErrorAfterEachChangeOfTheNodesIsDelayed) {
  ASSERT_TRUE(client(kFirst).append("t", "first"));
  const auto is_delayed = [this](core::NodeId id, drivers::KafkaConnection& connection) {
    drivers::KafkaService service(*node(id).engine(), {});
    kafka::LeaderEpochRequest request;
    request.topics.push_back({topic, {{0, -1, 1}}});
    const core::Time begin = timers.now();
    const auto response = world.run(id, service.offsets.leader_epoch_for(connection, request));
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error,
              id == kFirst ? ErrorCode::none : ErrorCode::not_leader_or_follower);
    return timers.now() - begin >= drivers::kEpochErrorDelay;
  };
  drivers::KafkaConnection to_owner;
  drivers::KafkaConnection one;
  drivers::KafkaConnection another;
  EXPECT_FALSE(is_delayed(kFirst, to_owner));
  EXPECT_TRUE(is_delayed(kSecond, one));
  EXPECT_FALSE(is_delayed(kSecond, one));
  EXPECT_TRUE(is_delayed(kSecond, another));

  start(kThird);
  ASSERT_TRUE(world.run_until([this] { return view(kSecond).nodes.find(kThird) != nullptr; }));
  EXPECT_TRUE(is_delayed(kSecond, one));
  EXPECT_FALSE(is_delayed(kSecond, one));
}

}  // namespace leader_epoch_test
}  // namespace
}  // namespace sim
