#include "streams/cli/server/node_admin.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <optional>

#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace {

class NodeAdminTest : public StreamClusterWorld {
 protected:
  /// What answers on that node's admin listener. Nothing listens here.
  app::NodeAdmin admin(core::NodeId id) {
    return app::NodeAdmin(*node(id).node(), server_, way_to_log_, tokens_, options_);
  }

 private:
  boost::asio::io_context loop_;
  const adapters::HttpServer server_{loop_};
  SimLog way_to_log_{world, log, loop_.get_executor()};
  drivers::TokenBook tokens_;
  const app::ServeOptions options_{};
};

// S15. The program ends as soon as the node says that its life is over, so this is its last word.
TEST_F(NodeAdminTest, AFencedNodeIsCalledSoByItselfAndByTheOthers) {
  start(kFirst);
  start(kSecond);
  app::NodeAdmin of_first = admin(kFirst);
  EXPECT_TRUE(of_first.readiness().ready);
  std::optional<drivers::Readiness> last;
  node(kFirst).on_give_up = [&](const core::Error&) { last = of_first.readiness(); };
  node(kFirst).restart_pause = seconds(900);

  const stream::Command fence = cluster::FenceSelf{.life = node(kFirst).life()};
  ASSERT_TRUE(world.run(kSecond, node(kSecond).proposer()->propose(fence)));
  ASSERT_TRUE(world.run_until([&] { return last.has_value(); }, seconds(10)));
  EXPECT_TRUE(last->fenced);
  EXPECT_FALSE(last->ready);
  EXPECT_EQ(last->reason, "the node was fenced");
  app::NodeAdmin of_second = admin(kSecond);
  const std::vector<drivers::NodeFacts> nodes = world.run(kSecond, of_second.nodes());
  ASSERT_EQ(nodes.size(), 2u);
  EXPECT_TRUE(nodes[0].fenced);
  EXPECT_FALSE(nodes[1].fenced);
}

TEST_F(NodeAdminTest, TopicsAreListedAPageAtATimeWhateverLiesBetweenThem) {
  start(kFirst);
  StreamClient client = this->client(kFirst);
  for (const char* name : {"b", "a/0", "a/1", "a/2", "a-b", "c/x", "d/1", "e/0", "e"}) {
    ASSERT_TRUE(client.create(name)) << name;
  }
  ASSERT_TRUE(client.append("a/1", "text"));
  app::NodeAdmin asked = admin(kFirst);
  std::string found;
  durable::ListQuery wanted;
  wanted.limit = 2;
  for (;;) {
    const std::vector<drivers::TopicFacts> page = world.run(kFirst, asked.topics(wanted));
    for (const drivers::TopicFacts& one : page) {
      found += fmt::format("{} {} {}, ", one.name, one.partitions, one.records);
    }
    if (page.size() < wanted.limit) break;
    wanted.start_after = page.back().first;
  }
  EXPECT_EQ(found, "a-b 1 0, a 3 1, b 1 0, e 1 0, ");
}

TEST_F(NodeAdminTest, WhatWasGivenUpWithALogIsListedByEveryNodeAndAfterAStart) {
  node(kFirst).options().engine.upload_interval = seconds(900);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  const core::Life dead = node(kFirst).life();
  node(kFirst).crash();
  node(kSecond).options().failover_tick = seconds(900);  // Nobody recovers anything.
  start(kSecond);
  drivers::Proposer& proposer = *node(kSecond).proposer();
  const stream::Command fence = cluster::FenceSelf{.life = dead};
  ASSERT_TRUE(world.run(kSecond, proposer.propose(fence)));
  bool is_given_up = false;
  for (int tries = 0; tries < 50 && !is_given_up; ++tries) {  // Heartbeats come in between.
    const stream::Command give_up =
        cluster::AbandonWal{.ended = dead, .seen = proposer.position().first, .at_ms = 1};
    const auto outcome = world.run(kSecond, proposer.propose(give_up));
    is_given_up = outcome && outcome->holds();
  }
  ASSERT_TRUE(is_given_up);
  node(kSecond).crash();
  for (const core::NodeId id : {kSecond, kThird}) {
    start(id);
    app::NodeAdmin asked = admin(id);
    const drivers::ClusterFacts facts = world.run(id, asked.cluster());
    ASSERT_EQ(facts.damage.size(), 1u);
    EXPECT_NE(facts.damage.front().find("stream /a: any acknowledged records from record 0 on"),
              std::string::npos)
        << facts.damage.front();
    EXPECT_NE(facts.damage.front().find("node 1 epoch 1"), std::string::npos);
    const auto given_up = [&] {
      for (const drivers::Sample& one : asked.samples()) {
        if (one.name == "clouduler_given_up_streams") return one.value;
      }
      return 0.0;
    };
    EXPECT_TRUE(world.run_until([&] { return given_up() == 1; }, seconds(1)));
  }
}

}  // namespace
}  // namespace sim
