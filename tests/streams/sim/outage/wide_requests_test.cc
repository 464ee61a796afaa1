#include <gtest/gtest.h>

#include <string>

#include "streams/kafka/kafka_service.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Kafka requests for many partitions while the command log is unavailable.

namespace sim {
namespace {
namespace wide_requests_test {

class WideRequestsTest : public StreamClusterWorld {
 protected:
  static constexpr int kTopics = 20;

  WideRequestsTest() {
    node(kFirst).options().kafka = "simulated:9092";
    start(kFirst);
    fetch.max_bytes = 1 << 20;
    for (int i = 0; i < kTopics; ++i) {
      const std::string name = "t" + std::to_string(i);
      EXPECT_TRUE(client(kFirst).create(name));
      EXPECT_TRUE(client(kFirst).append(name, "record"));
      fetch.topics.push_back({name, {}, {{0, -1, 0, 1 << 10}}});
      offsets.topics.push_back({name, {{0, -1, i % 2 == 0 ? kafka::kLatest : 0}}});
      epochs.topics.push_back({name, {{0, -1, 0}}});
    }
    node(kFirst).set_log_faults({.is_cut = true});
    world.run_for(seconds(30));
  }

  /// Returns the number of partitions without an error.
  template <class Response>
  int served(ports::Task<Response> request) {
    const Response response = world.run(kFirst, std::move(request));
    int count = 0;
    for (const auto& topic : response.topics) {
      count += topic.partitions.at(0).error == kafka::ErrorCode::none ? 1 : 0;
    }
    return count;
  }

  kafka::FetchRequest fetch;
  kafka::ListOffsetsRequest offsets;
  kafka::LeaderEpochRequest epochs;
};

TEST_F(WideRequestsTest, EachRequestWaitsForOneProofOfTheWal) {
  drivers::KafkaService service(*node(kFirst).engine(), {});
  const std::uint64_t before = node(kFirst).engine()->status().wal().length;
  EXPECT_EQ(served(service.reader.fetch(fetch)), kTopics);
  EXPECT_EQ(served(service.offsets.list_offsets(offsets)), kTopics);
  EXPECT_EQ(served(service.offsets.leader_epoch(epochs)), kTopics);
  EXPECT_EQ(node(kFirst).engine()->status().wal().length - before, 3U);
}

TEST_F(WideRequestsTest, NoPartitionIsServedWithoutTheProof) {
  drivers::KafkaService service(*node(kFirst).engine(), {});
  store.faults().is_read_only = true;
  EXPECT_EQ(served(service.reader.fetch(fetch)), 0);
  EXPECT_EQ(served(service.offsets.list_offsets(offsets)), 0);
  EXPECT_EQ(served(service.offsets.leader_epoch(epochs)), 0);
}

}  // namespace wide_requests_test
}  // namespace
}  // namespace sim
