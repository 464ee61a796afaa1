#pragma once

#include <memory>
#include <string>

#include "tests/streams/sim/kafka/transactions_world.h"

namespace sim {

/// A simulated node with the topic "t" of two partitions, for tests that compare what it reports
/// before and after a crash. It rewrites the internal streams of groups after every few records.
class ReloadWorld : public StreamNodeWorld {
 protected:
  ReloadWorld() {
    open();
    kafka::CreateTopicsRequest topic;
    topic.topics.push_back({.name = "t", .partitions = 2, .configs = {}});
    EXPECT_EQ(run(front->service.topics.create_topics(topic)).at(0).error, ErrorCode::none);
    EXPECT_TRUE(run(front->groups.shards.stream_of("g")));  // Creates the internal streams.
  }
  ~ReloadWorld() override { node.crash(); }

  template <class T>
  T run(ports::Task<T> task) {
    return world.run(kNode, std::move(task));
  }
  void restart() {
    node.crash();
    front.reset();
    node.start();
    wait_until_up();
    open();
  }
  kafka::TransactionalProducer begin(const std::string& name) {
    const auto answer = run(front->transactions.begin({name, 600'000}));
    EXPECT_EQ(answer.error, ErrorCode::none);
    return {name, answer.id, answer.epoch};
  }
  void wait_for_markers() {
    EXPECT_TRUE(world.run_until([this] { return view().endings.empty(); }, seconds(30)));
  }

  std::unique_ptr<KafkaFront> front;

 private:
  void open() {
    drivers::GroupOptions how;
    how.limits.initial_delay = seconds(0);
    how.snapshot_records = 10;
    front = std::make_unique<KafkaFront>(*node.engine(), node.lives(), how);
    world.spawn(kNode, front->groups.janitor.run());
  }
};

}  // namespace sim
