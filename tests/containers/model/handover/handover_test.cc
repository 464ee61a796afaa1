#include "containers/model/handover/handover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log/entry.h"
#include "containers/model/quorum/timing.h"
#include "tests/base/support/golden.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::Index;
using core::NodeId;
using std::chrono::seconds;
using testing::HasSubstr;
using tests::ContainerWorld;

constexpr core::Time kHeard = seconds(1000);
// The default fence timeout and grace, with a guard.
constexpr core::Time kAfterlife = longest_afterlife(seconds(15), seconds(30));

Contacts heard(core::Time at) {
  return {.began = seconds(10), .heard = {{NodeId{2}, at}}, .unsure = {}};
}

/// A writer that was taken away from node b, and waits.
struct Silence {
  Silence() {
    world.deploy("db", tests::stack({tests::writer("pg", "data")}));
    run = world.place("db.pg.1", 2);
    flagged = world.set_reachable(2, false);
    world.withdraw("db.pg.1");
  }
  HandoverPlan plan(core::Time now, const Contacts& contacts = heard(kHeard)) const {
    return plan_handover(world.state(), contacts, now, 7);
  }

  ContainerWorld world;
  Run run;
  Index flagged{};
};

// Q26
TEST(HandoverTest, ASilentNodesWriterIsGivenUpOnceItCannotBeRunningAnyMore) {
  Silence silence;
  const HandoverPlan early = silence.plan(kHeard + kAfterlife);
  EXPECT_TRUE(early.commands.empty());
  ASSERT_EQ(early.waits.size(), 1u);
  EXPECT_EQ(early.waits.at(silence.run).safe_in, core::Time{0});

  const core::Time after = kHeard + kAfterlife + std::chrono::milliseconds(1);
  const HandoverPlan plan = silence.plan(after);
  EXPECT_TRUE(plan.waits.empty());
  ASSERT_EQ(plan.commands.size(), 1u);
  EXPECT_EQ(std::get<GiveUpRun>(plan.commands.front()), (GiveUpRun{.lead = silence.world.lead(),
                                                                   .run = silence.run,
                                                                   .flagged = silence.flagged,
                                                                   .why = GivenUp::waited,
                                                                   .waited_ms = 47'798,
                                                                   .at_ms = 7}));
  silence.world.apply(plan.commands.front());
}

TEST(HandoverTest, TheWaitIncludesTheTimeoutOfTheNodesWatchdog) {
  const Silence silence;
  State state = silence.world.state();
  state.nodes.at(NodeId{2}).facts.watchdog_ms = 60'000;
  const core::Time reset = kHeard + kAfterlife + seconds(60);
  EXPECT_TRUE(plan_handover(state, heard(kHeard), reset, 7).commands.empty());
  EXPECT_EQ(plan_handover(state, heard(kHeard), reset + seconds(1), 7).commands.size(), 1u);
}

TEST(HandoverTest, TheWatchdogTimeoutKeepsItsEncoding) {
  DescribeNode describe;
  describe.facts.watchdog_ms = 10'000;
  const std::string written = cmdlog::encode_entry(cmdlog::Service::container, Command(describe));
  const std::string kept = tests::golden("containers/container_watchdog_11.bin", written);
  EXPECT_EQ(kept, written);
  EXPECT_TRUE(cmdlog::decode_entry<Command>(cmdlog::Service::container, kept) == Command(describe));
}

// Q26, C05
TEST(HandoverTest, ForANodeThatANewLeaderNeverHeardTheClockBeginsWithItsLead) {
  const Silence silence;
  const core::Time began = seconds(2000);
  const Contacts contacts{.began = began, .heard = {{NodeId{2}, kHeard}}, .unsure = {}};
  const core::Time ends = first_contact(began) + kAfterlife;
  EXPECT_TRUE(silence.plan(ends, contacts).commands.empty());
  EXPECT_EQ(silence.plan(ends + seconds(1), contacts).commands.size(), 1u);
}

// Q12, Q29
TEST(HandoverTest, TheLongestTimeoutThatTheNodeMayKeepToCounts) {
  Silence silence;
  FailoverSettings settings;
  settings.fence_timeout_ms = 25'000;
  silence.world.apply(SetFailoverSettings{.settings = settings});
  settings.fence_timeout_ms = 6'000;
  silence.world.apply(SetFailoverSettings{.settings = settings});
  const core::Time ends = kHeard + longest_afterlife(seconds(25), seconds(30));
  EXPECT_TRUE(silence.plan(ends).commands.empty());
  EXPECT_EQ(silence.plan(ends + seconds(1)).commands.size(), 1u);
}

// Q27
TEST(HandoverTest, WithoutAGuardOrWithAStopThatWasNotConfirmedOnlyAWordEndsTheWait) {
  Silence silence;
  const core::Time late = kHeard + seconds(100'000);
  Contacts contacts = heard(kHeard);
  contacts.unsure = {NodeId{2}};
  const HandoverPlan unsure = silence.plan(late, contacts);
  EXPECT_TRUE(unsure.commands.empty());
  EXPECT_THAT(unsure.waits.at(silence.run).why, HasSubstr("run `clouduler node confirm-down`"));

  NodeFacts facts = ContainerWorld::facts(2);
  facts.has_guard = false;
  silence.world.apply(DescribeNode{.life = silence.world.life(2), .facts = facts});
  const HandoverPlan unguarded = silence.plan(late);
  EXPECT_TRUE(unguarded.commands.empty());
  EXPECT_THAT(unguarded.waits.at(silence.run).why, HasSubstr("had no guard"));
}

TEST(HandoverTest, PromptWaitsForNothing) {
  Silence silence;
  FailoverSettings settings;
  settings.handover = Handover::prompt;
  silence.world.apply(SetFailoverSettings{.settings = settings});
  const HandoverPlan plan = silence.plan(kHeard + seconds(1));
  ASSERT_EQ(plan.commands.size(), 1u);
  EXPECT_EQ(std::get<GiveUpRun>(plan.commands.front()).why, GivenUp::prompt);
  silence.world.apply(plan.commands.front());
}

TEST(HandoverTest, ANodeThatAnswersIsWaitedForHoweverLongItTakes) {
  Silence silence;
  silence.world.set_reachable(2, true);
  const HandoverPlan plan = silence.plan(kHeard + seconds(100'000));
  EXPECT_TRUE(plan.commands.empty());
  EXPECT_EQ(plan.waits.at(silence.run).why,
            "node b is stopping the old container and flushing its writes");
}

TEST(HandoverTest, WhatHoldsNobodyUpIsLeftAlone) {
  ContainerWorld world;
  world.deploy("web", tests::stack({tests::service("api")}));
  world.deploy("db", tests::stack({tests::writer("pg", "data")}));
  world.place("web.api.1", 2);
  world.place("db.pg.1", 2);
  world.set_reachable(2, false);
  world.withdraw("web.api.1");
  world.apply(RemoveStack{.name = "db"});
  EXPECT_EQ(plan_handover(world.state(), heard(kHeard), kHeard + seconds(1000), 7), HandoverPlan{});
}

// Q28
TEST(HandoverTest, WhatARemovedNodeRanIsGivenUpInTheSameWay) {
  ContainerWorld world;
  world.deploy("db", tests::stack({tests::writer("pg", "data")}));
  world.place("db.pg.1", 2);
  world.apply(RemoveStack{.name = "db"});
  world.apply(RemoveNode{.node = NodeId{2}});
  EXPECT_TRUE(plan_handover(world.state(), heard(kHeard), kHeard, 7).commands.empty());
  const HandoverPlan plan = plan_handover(world.state(), heard(kHeard), kHeard + seconds(60), 7);
  ASSERT_EQ(plan.commands.size(), 1u);
  world.apply(plan.commands.front());
  EXPECT_TRUE(world.state().removed.empty());
}

}  // namespace
}  // namespace container
