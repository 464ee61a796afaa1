#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "tests/streams/sim/kafka/transactions_world.h"

namespace sim {

/// A simulated node with the topic "t". Every request to its stores takes kRoundTrip.
class WideTopic : public StreamNodeWorld {
 public:
  static constexpr core::Time kRoundTrip = milliseconds(10);

  explicit WideTopic(std::int32_t count = 3) : indexes(static_cast<std::size_t>(count)) {
    std::iota(indexes.begin(), indexes.end(), 0);
    store.faults().least_latency = store.faults().most_latency = kRoundTrip;
    node.options().engine.compact_count = 1'000;
    restart();
    create_topic();
  }
  ~WideTopic() override { node.crash(); }
  void TestBody() override {}

  template <class T>
  T run(ports::Task<T> task) {
    return world.run(kNode, std::move(task));
  }
  /// Leaves the caches empty.
  void restart() {
    node.crash();
    front.reset();
    node.start();
    wait_until_up();
    node.set_log_faults({.least_latency = kRoundTrip, .most_latency = kRoundTrip});
    front = std::make_unique<KafkaFront>(*node.engine(), node.lives());
    world.spawn(kNode, front->groups.janitor.run());
  }
  void create_topic() {
    kafka::CreateTopicsRequest topic;
    topic.topics.push_back(
        {.name = "t", .partitions = static_cast<std::int32_t>(indexes.size()), .configs = {}});
    EXPECT_EQ(run(front->service.topics.create_topics(topic)).at(0).error, ErrorCode::none);
  }

  std::string batch_of(std::size_t bytes) {
    const std::string value(bytes, 'v');
    const std::string_view text = value;
    return stream::frame_batch({&text, 1}, timers.wall_now()).bytes;
  }
  ports::Task<kafka::ProduceAnswer> producing(const std::vector<std::int32_t>& to,
                                              const std::string& batch) {
    std::vector<drivers::ProducedBatch> batches;
    batches.reserve(to.size());
    for (const std::int32_t index : to)
      batches.push_back(drivers::check_produced("t", index, batch, 9, 2U << 20));
    return front->service.writer.produce(std::move(batches));
  }
  void produce(const std::vector<std::int32_t>& to, const std::string& batch) {
    expect_no_error(run(producing(to, batch)));
  }
  /// Stores one more object, with a record of each of these partitions.
  void store_object(const std::vector<std::int32_t>& to, std::size_t bytes) {
    produce(to, batch_of(bytes));
    EXPECT_TRUE(
        world.run_until([this] { return engine().status().gauges().backlog_streams == 0; }));
  }

  kafka::FetchRequest fetch_from(std::int64_t offset) const {
    kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .topics = {{"t", {}, {}}}};
    for (const std::int32_t index : indexes)
      request.topics[0].partitions.push_back({index, -1, offset, 1 << 20});
    return request;
  }
  static void expect_no_error(const auto& response) {
    for (const auto& one : response.topics.at(0).partitions) EXPECT_EQ(one.error, ErrorCode::none);
  }

  ports::asio::any_io_executor executor() { return world.executor(kNode); }
  drivers::Engine& engine() { return *node.engine(); }

  using StreamNodeWorld::log;
  using StreamNodeWorld::node;
  using StreamNodeWorld::store;
  using StreamNodeWorld::view;
  using StreamNodeWorld::world;
  std::vector<std::int32_t> indexes;
  std::unique_ptr<KafkaFront> front;
};

}  // namespace sim
