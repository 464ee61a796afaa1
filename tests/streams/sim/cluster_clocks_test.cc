#include "tests/streams/sim/stream_cluster_world.h"

// Rule P16 in a cluster: no stream is deleted by one node's clock alone.

namespace sim {
namespace {

constexpr core::WallMs kDay = 86'400'000;

class ClusterClocksTest : public StreamClusterWorld {
 protected:
  void set_clock(core::NodeId id, core::WallMs ahead) {
    SimTimers& its = cluster.find(id)->timers();
    its.set_wall(timers.wall_now() + ahead);
  }
};

TEST_F(ClusterClocksTest, ANodeWhoseClockIsAheadExpiresNothingThatIsGivenToIt) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a", 60));
  world.run_for(seconds(2));
  set_clock(kSecond, kDay);
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  world.run_for(seconds(30));
  EXPECT_EQ(client(kSecond).text("/a"), "");
  EXPECT_TRUE(said("node 2: this node's clock and the clock of node 1 do not agree"));

  set_clock(kSecond, 0);
  world.run_for(seconds(30));
  EXPECT_TRUE(said("node 2: the clocks of all nodes agree again"));
  EXPECT_EQ(client(kSecond).text("/a"), "") << "it was read 30 s ago";
  world.run_for(seconds(75));
  EXPECT_EQ(client(kSecond).text("/a"), "status 1");
}

TEST_F(ClusterClocksTest, WhatANodeWhoseClockIsBehindSaysOfUsesDeletesNothingElsewhere) {
  set_clock(kFirst, -kDay);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a", 60));
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  world.run_for(seconds(30));
  EXPECT_EQ(client(kSecond).text("/a"), "");
  node(kFirst).stop();  // From now on nobody's clock is another one.
  world.run_for(seconds(30));
  EXPECT_EQ(client(kSecond).text("/a"), "");
}

TEST_F(ClusterClocksTest, StreamsExpireInTimeWhereAllClocksAgree) {
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  world.run_for(seconds(2));
  ASSERT_TRUE(client(kFirst).create("/a", 2));
  world.run_for(milliseconds(2'300));
  EXPECT_EQ(client(kFirst).text("/a"), "status 1");
}

TEST_F(ClusterClocksTest, AnothersClockConfirmsOneThatNobodyHeardOfForLong) {
  start(kFirst);
  start(kSecond);
  ASSERT_TRUE(client(kFirst).create("/a", 3'600));
  world.run_for(seconds(2));
  node(kSecond).crash();
  world.run_for(seconds(1'000));
  start(kSecond);
  world.run_for(seconds(1));
  EXPECT_EQ(node(kSecond).engine()->context().clock.doubted(), 0);
  EXPECT_FALSE(said("do not agree"));
}

TEST_F(ClusterClocksTest, ANodeWhoseClockIsAheadTrimsNothingThatIsGivenToIt) {
  start(kFirst);
  stream::CreateRequest request;
  request.name = "/a";
  request.config.content_type = "text/plain";
  request.retention.max_age_ms = 3'600'000;
  ASSERT_TRUE(world.run(kClient, node(kFirst).create(request)));
  ASSERT_TRUE(client(kFirst).append("/a", "kept"));
  world.run_for(seconds(2));
  set_clock(kSecond, 30 * kDay);
  start(kSecond);
  transfer("/a", kFirst, kSecond);
  world.run_for(seconds(30));
  EXPECT_EQ(client(kSecond).text("/a"), "kept");
  EXPECT_EQ(node(kSecond).engine()->status().other_clocks().size(), 1U);
  node(kFirst).crash();
  world.run_for(seconds(30));
  EXPECT_EQ(client(kSecond).text("/a"), "kept") << "the node that left may have been right";
}

}  // namespace
}  // namespace sim
