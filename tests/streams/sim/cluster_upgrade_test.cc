#include <fmt/format.h>

#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_service.h"
#include "streams/model/features.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Rule P10: two releases in one cluster. The later one reads one format level more.

namespace sim {
namespace {

constexpr std::uint32_t kNext = cluster::kNewestFormat + 1;

class ClusterUpgradeTest : public StreamClusterWorld {
 protected:
  /// Stops the node and starts it as another release.
  void replace(core::NodeId id, std::uint32_t newest_format) {
    node(id).stop();
    ASSERT_TRUE(world.run_until([&] { return node(id).state() == StreamNode::State::down; }));
    node(id).options().newest_format = newest_format;
    start(id);
  }
  cmdlog::Verdict finalize(core::NodeId at, std::uint32_t level = kNext) {
    const stream::Command command = cluster::SetFormatLevel{.by = node(at).life(), .level = level};
    return world.run(at, node(at).proposer()->propose(command))->verdict;
  }
  kafka::TopicOutcome create_topic(core::NodeId at, const std::string& name,
                                   std::vector<kafka::Setting> configs) {
    drivers::KafkaService service(*node(at).engine(), {});
    kafka::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.configs = std::move(configs);
    return world.run(at, service.topics.create_topics(std::move(request))).at(0);
  }
};

TEST_F(ClusterUpgradeTest, NodesAreReplacedOneByOneAndBackUntilTheUpgradeIsFinalized) {
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  StreamClient anywhere(world, timers, cluster);
  ASSERT_TRUE(anywhere.create("/a"));
  std::string all;
  const auto use = [&](const std::string& text) {
    world.run_for(seconds(3));
    ASSERT_TRUE(anywhere.append("/a", text));
    all += (all.empty() ? "" : " ") + text;
    EXPECT_EQ(anywhere.text("/a"), all);
  };
  use("old");
  replace(kFirst, kNext);
  use("one-is-new");
  node(kFirst).crash();  // What its log holds an earlier release takes over.
  use("the-new-one-died");
  start(kFirst);
  replace(kSecond, kNext);
  use("two-are-new");
  EXPECT_EQ(finalize(kFirst), cmdlog::Verdict::changed_since) << "node 3 could not read it";
  replace(kFirst, cluster::kNewestFormat);
  use("one-is-back");
  replace(kFirst, kNext);
  node(kThird).crash();  // What its log holds a later release takes over.
  use("the-last-old-one-died");
  node(kThird).options().newest_format = kNext;
  start(kThird);
  EXPECT_EQ(finalize(kSecond), cmdlog::Verdict::applied);
  use("done");

  node(kThird).crash();
  node(kThird).options().newest_format = cluster::kNewestFormat;
  node(kThird).restart_pause = seconds(900);
  node(kThird).start();
  ASSERT_TRUE(world.run_until([&] { return !node(kThird).last_error().empty(); }, seconds(20)));
  EXPECT_EQ(node(kThird).last_error(),
            fmt::format("the cluster uses format level {}, but this release supports levels 2 to "
                        "{}: run a newer release",
                        kNext, cluster::kNewestFormat));
  use("without-the-old-one");
}

TEST_F(ClusterUpgradeTest, TopicsHaveSettingsOnceNoOlderReleaseHasToReadThem) {
  constexpr std::uint32_t kBefore = stream::feature::kTopicConfigs.level - 1;
  node(kFirst).options().newest_format = kBefore;
  start(kFirst);  // It founds the cluster.
  start(kSecond);
  const std::vector<kafka::Setting> configs{{"retention.ms", "60000"}};
  const auto refused = create_topic(kSecond, "t", configs);
  EXPECT_EQ(refused.error, kafka::ErrorCode::policy_violation);
  EXPECT_NE(refused.message.find("clouduler admin finalize-upgrade"), std::string::npos);
  EXPECT_EQ(create_topic(kSecond, "plain", {}).error, kafka::ErrorCode::none);
  EXPECT_EQ(finalize(kSecond, stream::feature::kTopicConfigs.level),
            cmdlog::Verdict::changed_since);
  replace(kFirst, stream::feature::kTopicConfigs.level);
  EXPECT_EQ(finalize(kSecond, stream::feature::kTopicConfigs.level), cmdlog::Verdict::applied);
  EXPECT_EQ(create_topic(kSecond, "t", configs).error, kafka::ErrorCode::none);
  EXPECT_NE(stream::settings_of(view(kSecond), "t"), nullptr);
}

TEST_F(ClusterUpgradeTest, ConsumersJoinOnceNoOlderReleaseHasToReadOfThem) {
  node(kFirst).options().newest_format = stream::feature::kConsumerGroups.level - 1;
  start(kFirst);
  drivers::GroupCoordinator groups(*node(kFirst).engine(), {}, core::Random(1));
  kafka::ConsumerHeartbeatRequest request;
  request.group = "g";
  const auto refused = world.run(kFirst, groups.consumers.beat(std::move(request), {"client"}));
  EXPECT_EQ(refused.error, kafka::ErrorCode::unsupported_version);
  EXPECT_NE(refused.message.find("clouduler admin finalize-upgrade"), std::string::npos);
}

}  // namespace
}  // namespace sim
