#include "streams/http/admin/node_admin.h"

#include <fmt/format.h>

#include <optional>

#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace {

class NodeAdminTest : public StreamClusterWorld {
 protected:
  drivers::NodeAdmin admin(core::NodeId id) { return drivers::NodeAdmin(*node(id).node()); }
};

// S15. The program ends as soon as the node says that its life is over, so this is its last word.
TEST_F(NodeAdminTest, AFencedNodeIsCalledSoByItselfAndByTheOthers) {
  start(kFirst);
  start(kSecond);
  drivers::NodeAdmin of_first = admin(kFirst);
  EXPECT_TRUE(of_first.readiness().ready);
  std::optional<admin::NodeReadiness> last;
  node(kFirst).on_give_up = [&](const core::Error&) { last = of_first.readiness(); };
  node(kFirst).restart_pause = seconds(900);

  const stream::Command fence = cluster::FenceSelf{.life = node(kFirst).life()};
  ASSERT_TRUE(world.run(kSecond, node(kSecond).proposer()->propose(fence)));
  ASSERT_TRUE(world.run_until([&] { return last.has_value(); }, seconds(10)));
  EXPECT_TRUE(last->fenced);
  EXPECT_FALSE(last->ready);
  EXPECT_EQ(last->reason, "the node was fenced");
  drivers::NodeAdmin of_second = admin(kSecond);
  const std::vector<admin::StreamNode> nodes = world.run(kSecond, of_second.nodes()).nodes;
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
  drivers::NodeAdmin asked = admin(kFirst);
  std::string found;
  durable::ListQuery wanted;
  wanted.limit = 2;
  for (;;) {
    const admin::TopicPage page = world.run(kFirst, asked.topics(wanted));
    for (const admin::ListedTopic& one : page.topics) {
      found += fmt::format("{} {} {}, ", one.name, one.partitions, one.records);
    }
    ASSERT_EQ(page.next_start_after.has_value(), page.topics.size() == wanted.limit);
    if (!page.next_start_after) break;
    wanted.start_after = *page.next_start_after;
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
    drivers::NodeAdmin asked = admin(id);
    const admin::ClusterStatus facts = world.run(id, asked.cluster());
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

TEST_F(NodeAdminTest, ATransferPinsTheStreamUnlessTheOperatorDeclines) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("a"));
  start(kSecond);
  world.run_for(seconds(1));
  drivers::NodeAdmin asked = admin(kFirst);
  ASSERT_TRUE(world.run(kFirst, asked.transfer("a", kSecond, true)));
  ASSERT_TRUE(world.run_until([&] { return owner(kFirst, "a") == kSecond; }, seconds(10)));
  EXPECT_EQ(asked.stream("a")->pinned_to.value(), raw(kSecond));
  ASSERT_TRUE(world.run(kFirst, asked.transfer("a", kFirst, false)));
  ASSERT_TRUE(world.run_until([&] { return owner(kFirst, "a") == kFirst; }, seconds(10)));
  EXPECT_FALSE(asked.stream("a")->pinned_to);
}

TEST_F(NodeAdminTest, ChangesOfUnknownStreamsAndNodesAreRefused) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("a"));
  drivers::NodeAdmin asked = admin(kFirst);
  for (const auto& done : {world.run(kFirst, asked.transfer("b", kFirst, true)),
                           world.run(kFirst, asked.transfer("a", kThird, true)),
                           world.run(kFirst, asked.set_slots(kThird, 2))}) {
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, core::Errc::not_found);
  }
  ASSERT_TRUE(world.run(kFirst, asked.set_slots(kFirst, 4)));
  EXPECT_EQ(world.run(kFirst, asked.nodes()).nodes.at(0).slots, 4u);
}

TEST_F(NodeAdminTest, NoFsckBeginsDuringAnotherOrDuringShutdown) {
  start(kFirst);
  admin::StorageCheck fsck;
  int begun = 0;
  drivers::NodeAdminOptions hooks;
  hooks.begin_fsck = [&] { ++begun; };
  hooks.fsck = [&] { return fsck; };
  drivers::NodeAdmin asked(*node(kFirst).node(), hooks);
  asked.begin_fsck();
  fsck.running = true;
  asked.begin_fsck();
  fsck.running = false;
  asked.set_stopping();
  asked.begin_fsck();
  EXPECT_EQ(begun, 1);
}

}  // namespace
}  // namespace sim
