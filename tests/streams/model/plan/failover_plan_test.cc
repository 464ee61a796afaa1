#include "streams/model/plan/failover_plan.h"

#include <gtest/gtest.h>

#include "streams/model/state/ownership.h"

namespace stream {
namespace {
namespace failover_plan_test {

using cluster::HeartbeatClock;
using core::Epoch;
using core::Life;
using core::NodeId;
using core::StreamId;

constexpr Life kSelf{.node = NodeId{1}, .epoch = Epoch{1}};
constexpr Life kTwo{.node = NodeId{2}, .epoch = Epoch{3}};
constexpr core::Beats kLimit = 3;

class FailoverPlanTest : public testing::Test {
 protected:
  FailoverPlanTest() {
    view.nodes.rows[kSelf.node] = {.epoch = kSelf.epoch, .beats = 1, .address = ""};
    view.nodes.rows[kTwo.node] = {.epoch = kTwo.epoch, .beats = 9, .address = ""};
    clock.observe(view.nodes);
  }
  void beat(core::NodeId node) {
    view.nodes.rows[node].beats += 1;
    clock.observe(view.nodes);
  }
  void beat_alone(core::Beats times) {
    for (core::Beats i = 0; i < times; ++i) beat(kSelf.node);
  }
  void own(std::uint64_t id, Life owner, bool open) {
    StreamRow row{.name = std::to_string(id), .owner = owner, .open = open};
    count_owned(view, StreamId{id}, row);
    view.streams.put(StreamId{id}, std::move(row));
  }
  FailoverPlan plan() { return plan_failover(view, kSelf, clock, kLimit); }

  View view;
  HeartbeatClock clock{kSelf.node};
};

// S03, S04, S10
TEST_F(FailoverPlanTest, ANodeIsFencedOnceTheHolderHasBeatenForTheTimeoutWithoutIt) {
  beat_alone(kLimit - 1);
  EXPECT_EQ(plan(), FailoverPlan{});
  beat_alone(1);
  const FailoverPlan wanted{.fences = {{.by = kSelf, .life = kTwo, .beats = 9}}};
  EXPECT_EQ(plan(), wanted);
  beat(kTwo.node);
  EXPECT_EQ(plan(), FailoverPlan{});
}

// S08
TEST_F(FailoverPlanTest, AHolderThatIsFencedItselfDoesNothing) {
  beat_alone(kLimit);
  view.nodes.rows[kSelf.node].fenced = true;
  EXPECT_EQ(plan(), FailoverPlan{});
}

// S17, S20
TEST_F(FailoverPlanTest, OfAFencedNodeClosedStreamsArePlacedAndOpenOnesRecovered) {
  view.nodes.rows[kTwo.node].fenced = true;
  EXPECT_EQ(plan(), FailoverPlan{}) << "it left nothing behind";
  own(1, kTwo, false);
  EXPECT_EQ(plan(), (FailoverPlan{.placements = {kTwo}}));
  own(2, kTwo, true);
  EXPECT_EQ(plan(), (FailoverPlan{.recoveries = {kTwo}, .placements = {kTwo}}));
}

// P02
TEST_F(FailoverPlanTest, AnEarlierLifesLogAndStreamsAreItsNodes) {
  view.nodes.rows[kTwo.node].fenced = true;
  const Life earlier{kTwo.node, Epoch{1}};
  own(1, earlier, false);
  view.nodes.lives = {{.life = earlier, .wal = {}}};
  EXPECT_EQ(plan(), (FailoverPlan{.recoveries = {kTwo}, .placements = {kTwo}}));
}

TEST_F(FailoverPlanTest, WhatALiveNodesEarlierLifeLeftIsItsOwnToRecover) {
  const Life earlier{kTwo.node, Epoch{1}};
  own(1, earlier, true);
  view.nodes.lives = {{.life = earlier, .wal = {}}};
  EXPECT_EQ(plan(), FailoverPlan{});
}

// P13
TEST_F(FailoverPlanTest, ANodeWhoseLogHangsGivesUpOnlyIfAnothersWorks) {
  using std::chrono::seconds;
  const auto gives_up = [&](int stuck) {
    return should_give_up(view.nodes, kSelf, seconds(stuck), seconds(10));
  };
  EXPECT_FALSE(gives_up(9));
  EXPECT_TRUE(gives_up(10));
  view.nodes.rows[kTwo.node].stuck_ms = 6'000;
  EXPECT_FALSE(gives_up(60)) << "nobody's log works: the store is away";
  view.nodes.rows[kTwo.node] = {.epoch = kTwo.epoch, .beats = 9, .fenced = true, .address = ""};
  EXPECT_FALSE(gives_up(60)) << "it is alone";
}

TEST_F(FailoverPlanTest, ANodeTriesItsLogWhileAnothersHangs) {
  const auto tries = [&] { return is_another_stuck(view.nodes, kSelf, std::chrono::seconds(16)); };
  EXPECT_FALSE(tries());
  view.nodes.rows[kSelf.node].stuck_ms = 5'000;
  EXPECT_FALSE(tries()) << "it knows that of itself";
  view.nodes.rows[kTwo.node].stuck_ms = 1'000;
  EXPECT_FALSE(tries()) << "a slow write now and then is usual";
  view.nodes.rows[kTwo.node].stuck_ms = 1'001;
  EXPECT_TRUE(tries());
  view.nodes.rows[kTwo.node].fenced = true;
  EXPECT_FALSE(tries());
}

}  // namespace failover_plan_test
}  // namespace
}  // namespace stream
