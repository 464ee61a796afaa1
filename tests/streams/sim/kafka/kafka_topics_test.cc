#include "tests/streams/sim/kafka/kafka_world.h"

// Topics come and go whole, and take what groups know of them along.

namespace sim {
namespace {

using kafka::ErrorCode;

class KafkaTopicsTest : public KafkaTest {
 protected:
  static kafka::CreateTopicsRequest to_create(const std::string& topic, std::int32_t partitions) {
    kafka::CreateTopicsRequest request;
    auto& wanted = request.topics.emplace_back();
    wanted.name = topic;
    wanted.partitions = partitions;
    return request;
  }
  /// With requests under way.
  void die() {
    node.crash();
    service.reset();
    groups.reset();
    node.start();
    wait_until_up();
    open();
  }
  kafka::TopicOutcome create_of(const std::string& topic, std::int32_t partitions) {
    return world.run(kNode, service->topics.create_topics(to_create(topic, partitions))).at(0);
  }
  std::size_t streams_of(const std::string& topic) {
    std::size_t count = 0;
    for (const auto& [name, id] : view().names) count += name.starts_with(topic + "/") ? 1 : 0;
    return count;
  }
};

TEST_F(KafkaTopicsTest, WhoeverDiesATopicIsThereWithAllOfItsPartitionsOrNotAtAll) {
  constexpr std::uint64_t kMoments = 40;
  std::set<std::size_t> seen;
  for (std::uint64_t moment = 1; moment < kMoments; ++moment) {
    const std::string topic = "t" + std::to_string(moment);
    for (const bool removes : {false, true}) {
      if (removes && streams_of(topic) == 0) {
        ASSERT_EQ(create_of(topic, 3).error, ErrorCode::none);
      }
      std::optional<std::vector<kafka::TopicOutcome>> done;
      if (removes) {
        kafka::DeleteTopicsRequest request;
        request.topics.emplace_back().name = topic;
        begin(service->topics.delete_topics(std::move(request)), done);
      } else {
        begin(service->topics.create_topics(to_create(topic, 3)), done);
      }
      const std::uint64_t until = world.steps() + moment;
      (void)world.run_until([&] { return world.steps() >= until; }, seconds(1));
      die();
      const std::size_t there = streams_of(topic);
      EXPECT_TRUE(there == 0 || there == 3) << there << " after " << moment << " steps";
      seen.insert(there);
    }
  }
  EXPECT_EQ(seen.size(), 2U) << "it never died at the right moment";
}

TEST_F(KafkaTopicsTest, ATopicHasThePartitionsThatWereAskedForOrIsNotMade) {
  for (const char* name : {"orders/1", "orders/3"}) ASSERT_TRUE(StreamNodeWorld::create(name));
  ASSERT_TRUE(append("orders/1", "somebody's"));
  for (const std::int32_t partitions : {1, 2, 3}) {
    const auto told = create_of("orders", partitions);
    EXPECT_EQ(told.error, ErrorCode::topic_already_exists) << partitions;
    EXPECT_NE(told.message.find("orders/"), std::string::npos) << told.message;
  }
  EXPECT_EQ(view().find("orders/0"), nullptr);
  EXPECT_EQ(text("orders/1"), "somebody's");
}

TEST_F(KafkaTopicsTest, ATopicIsDeletedByItsNameOrByItsIdAndNotByBoth) {
  ASSERT_EQ(create("mine"), ErrorCode::none);
  ASSERT_EQ(create("yours"), ErrorCode::none);
  const auto id = stream::id_of_topic(view(), "mine").value();
  kafka::DeleteTopicsRequest request;
  request.topics.push_back({.name = "yours", .id = {id.first, id.second}});
  request.topics.push_back({.name = std::nullopt, .id = {id.first, id.second}});
  const auto told = world.run(kNode, service->topics.delete_topics(std::move(request)));
  EXPECT_EQ(told.at(0).error, ErrorCode::invalid_request);
  EXPECT_EQ(told.at(1).error, ErrorCode::none);
  EXPECT_EQ(streams_of("yours"), 1U);
  EXPECT_EQ(streams_of("mine"), 0U);
}

TEST_F(KafkaTopicsTest, PositionsInATopicThatIsGoneAreForgottenAndTheirGroupWithThem) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(commit("", -1, 5), ErrorCode::none);
  remove("t");
  restart();  // Whoever deleted it told no group.
  EXPECT_EQ(world.run(kNode, groups->admin.standings(10))->size(), 1U);
  world.spawn(kNode, groups->janitor.run());
  world.run_for(seconds(30));
  EXPECT_TRUE(world.run(kNode, groups->admin.standings(10))->empty());

  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(create("u"), ErrorCode::none);
  ASSERT_EQ(commit("", -1, 7), ErrorCode::none);
  remove("u");  // Something goes, and it is not what the position is in.
  world.run_for(seconds(30));
  EXPECT_EQ(committed(), 7);
  groups->janitor.end();
  world.run_for(seconds(1));
  restart();
  EXPECT_EQ(committed(), 7);
}

}  // namespace
}  // namespace sim
