#include "containers/model/schedule/rehearsal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/quorum/timing.h"
#include "containers/model/schedule/schedule.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {
namespace rehearsal_test {

using core::NodeId;
using std::chrono::seconds;
using tests::ContainerWorld;

NodeId home_of(const Rehearsal& rehearsal, const std::string& instance) {
  return rehearsal.after.instances.at(*parse_instance_key(instance)).node;
}

core::Time time_of(const Rehearsal& rehearsal, const std::string& instance) {
  return rehearsal.placed.at(*parse_instance_key(instance));
}

TEST(RehearsalTest, WhatANodeRanGoesElsewhereAndAWriterOnlyOnceTheOldOneHasStopped) {
  ContainerWorld world;
  world.deploy("s", tests::stack({tests::service("web"), tests::writer("db", "data")}));
  world.place("s.web.1", 2);
  world.place("s.db.1", 2);
  const State before = world.state();
  const Rehearsal rehearsal = rehearse_death(world.state(), NodeId{2});
  EXPECT_EQ(world.state(), before);
  EXPECT_TRUE(rehearsal.has_majority);
  EXPECT_EQ(rehearsal.noticed, seconds(30));
  EXPECT_NE(home_of(rehearsal, "s.web.1"), NodeId{2});
  EXPECT_NE(home_of(rehearsal, "s.db.1"), NodeId{2});
  EXPECT_EQ(time_of(rehearsal, "s.web.1"), seconds(30));
  const core::Time safe = longest_afterlife(seconds(15), seconds(30));
  EXPECT_GT(time_of(rehearsal, "s.db.1"), safe);
  EXPECT_LT(time_of(rehearsal, "s.db.1"), safe + seconds(1));
}

TEST(RehearsalTest, TheDeathOfTheLeaderTakesAnElectionLonger) {
  ContainerWorld world;
  EXPECT_EQ(rehearse_death(world.state(), NodeId{1}).noticed, seconds(30) + kRecent);
}

TEST(RehearsalTest, AWriterWhoseNodeHasNoGuardWaitsForSomebodysWord) {
  ContainerWorld world;
  NodeFacts facts = ContainerWorld::facts(2);
  world.deploy("s", tests::stack({tests::writer("db", "data")}));
  world.place("s.db.1", 2);
  facts.has_guard = false;
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  const Rehearsal rehearsal = rehearse_death(world.state(), NodeId{2});
  EXPECT_TRUE(rehearsal.placed.empty());
  ASSERT_EQ(rehearsal.waits.size(), 1u);
  EXPECT_THAT(rehearsal.waits.begin()->second.why, testing::HasSubstr("had no guard"));
}

TEST(RehearsalTest, WithoutAMajorityNothingIsMoved) {
  ContainerWorld world(2);
  world.deploy("s", tests::stack({tests::service("web")}));
  world.place("s.web.1", 2);
  const Rehearsal rehearsal = rehearse_death(world.state(), NodeId{2});
  EXPECT_FALSE(rehearsal.has_majority);
  EXPECT_EQ(rehearsal.after, world.state());
}

// What the leader then really does is the same: it has the same planners.
TEST(RehearsalTest, ItEndsWhereTheClusterWouldComeToRest) {
  ContainerWorld world;
  world.deploy("s", tests::stack({tests::writer("a", "a"), tests::service("b")}));
  world.place("s.a.1", 3);
  world.place("s.b.1", 3);
  const Rehearsal rehearsal = rehearse_death(world.state(), NodeId{3});
  EXPECT_TRUE(plan_schedule(rehearsal.after, 0).empty());
  EXPECT_TRUE(rehearsal.waits.empty());
}

}  // namespace rehearsal_test
}  // namespace
}  // namespace container
