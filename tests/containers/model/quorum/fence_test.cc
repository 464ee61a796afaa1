#include "containers/model/quorum/fence.h"

#include <gtest/gtest.h>

#include "containers/model/quorum/timing.h"

namespace container {
namespace {

using core::Index;
using std::chrono::milliseconds;
using std::chrono::seconds;

FenceFacts facts(core::Time now) {
  return {.now = now,
          .fence_timeout = seconds(15),
          .applied = Index{50},
          .is_member = true,
          .is_flagged = false};
}

Fence open_at(core::Time now) {
  Fence fence(std::nullopt);
  fence.see({.as_of = now, .committed = Index{50}});
  EXPECT_TRUE(fence.look(facts(now)));
  EXPECT_EQ(fence.state(), FenceState::open);
  return fence;
}

// C12.
TEST(FenceTest, ANodeStartsFencedAndOpensOnceItSawAQuorum) {
  Fence fence(std::nullopt);
  EXPECT_FALSE(fence.look(facts(seconds(100))));
  EXPECT_EQ(fence.state(), FenceState::closed);
  fence.see({.as_of = seconds(100), .committed = Index{50}});
  EXPECT_TRUE(fence.look(facts(seconds(101))));
  EXPECT_EQ(fence.state(), FenceState::open);
  EXPECT_EQ(fence.because(), "");
}

// Q01: a node that comes back would start what was moved away while it was gone.
TEST(FenceTest, ContactAloneDoesNotOpenIt) {
  Fence fence(std::nullopt);
  fence.see({.as_of = seconds(100), .committed = Index{51}});
  EXPECT_FALSE(fence.look(facts(seconds(100))));
  EXPECT_EQ(fence.because(),
            "this node is catching up and has applied 50 of 51 command log entries");
}

// Q05.
TEST(FenceTest, AnOldProofDoesNotOpenIt) {
  Fence fence(std::nullopt);
  fence.see({.as_of = seconds(100), .committed = Index{50}});
  EXPECT_FALSE(fence.look(facts(seconds(100) + kRecent + milliseconds(1))));
}

// It would open and close by turns until the proof is not recent any more.
TEST(FenceTest, NorDoesARecentOneThatIsOlderThanAShortTimeout) {
  Fence fence = open_at(seconds(100));
  FenceFacts late = facts(seconds(101) + milliseconds(1));
  late.fence_timeout = seconds(1);
  EXPECT_TRUE(fence.look(late));
  EXPECT_FALSE(fence.look(late));
  EXPECT_EQ(fence.state(), FenceState::closed);
}

// Q33: an open fence renews the guard's deadline, which would give the writer more time.
TEST(FenceTest, ItStaysClosedWhileAWriterUsesADriveThatWasNeverRead) {
  Fence fence(seconds(102));
  for (const core::Time now : {seconds(100), seconds(103), seconds(104)}) {
    FenceFacts undated = facts(now);
    undated.has_undated_writer = true;
    fence.see({.as_of = now, .committed = Index{50}});
    (void)fence.look(undated);
    EXPECT_EQ(fence.state(), now <= seconds(102) ? FenceState::holding : FenceState::closed);
  }
  EXPECT_TRUE(fence.look(facts(seconds(104))));
  EXPECT_EQ(fence.state(), FenceState::open);
}

// Q33.
TEST(FenceTest, ItNeverOpensAgainOnceTheClusterGoesOnWithoutTheNode) {
  Fence fence = open_at(seconds(100));
  FenceFacts over = facts(seconds(100));
  over.is_over = "it was left behind";
  EXPECT_TRUE(fence.look(over));
  EXPECT_EQ(fence.state(), FenceState::closed);
  EXPECT_EQ(fence.because(), "it was left behind");
  fence.see({.as_of = seconds(101), .committed = Index{50}});
  over.now = seconds(101);
  EXPECT_FALSE(fence.look(over));
  EXPECT_EQ(fence.state(), FenceState::closed);
}

// Q21.
TEST(FenceTest, ItStaysShutWhileTheClusterCallsTheNodeUnreachable) {
  Fence fence(std::nullopt);
  fence.see({.as_of = seconds(100), .committed = Index{50}});
  FenceFacts flagged = facts(seconds(100));
  flagged.is_flagged = true;
  EXPECT_FALSE(fence.look(flagged));
  EXPECT_EQ(fence.because(), "the cluster has marked this node unreachable");
}

// C06.
TEST(FenceTest, ItClosesOnceTheLastProofIsOlderThanTheTimeout) {
  Fence fence = open_at(seconds(100));
  EXPECT_EQ(fence.deadline(seconds(15)), seconds(115));
  EXPECT_FALSE(fence.look(facts(seconds(115))));
  EXPECT_TRUE(fence.look(facts(seconds(115) + milliseconds(1))));
  EXPECT_EQ(fence.state(), FenceState::closed);
  EXPECT_EQ(fence.because(), "no quorum for longer than failover.fence_timeout (15s)");
}

// C11.
TEST(FenceTest, ABriefLossDoesNotCloseItAndEveryRecoveryRestartsTheClock) {
  Fence fence = open_at(seconds(100));
  for (int i = 1; i < 10; ++i) {
    fence.see({.as_of = seconds(100 + 14 * i), .committed = Index{50}});
    EXPECT_FALSE(fence.look(facts(seconds(114 + 14 * i))));
  }
  EXPECT_EQ(fence.state(), FenceState::open);
}

// Q21: whatever its own quorum says.
TEST(FenceTest, ItClosesAtOnceWhenTheClusterCallsTheNodeUnreachable) {
  Fence fence = open_at(seconds(100));
  FenceFacts flagged = facts(seconds(100));
  flagged.is_flagged = true;
  EXPECT_TRUE(fence.look(flagged));
  EXPECT_EQ(fence.state(), FenceState::closed);
}

TEST(FenceTest, ItClosesAtOnceWhenTheNodeIsRemoved) {
  Fence fence = open_at(seconds(100));
  FenceFacts removed = facts(seconds(100));
  removed.is_member = false;
  EXPECT_TRUE(fence.look(removed));
  EXPECT_EQ(fence.because(), "this node was removed from the cluster");
}

// Q08, Q25: what a start finds applied may be of long ago.
TEST(FenceTest, WhatAnEarlierProcessLeftGoesOnUntilTheGuardsDeadline) {
  Fence fence(seconds(105));
  FenceFacts old = facts(seconds(100));
  old.is_flagged = true;
  old.is_member = false;
  EXPECT_FALSE(fence.look(old));
  EXPECT_EQ(fence.state(), FenceState::holding);
  EXPECT_TRUE(fence.look(facts(seconds(105) + milliseconds(1))));
  EXPECT_EQ(fence.state(), FenceState::closed);
}

TEST(FenceTest, AHoldingNodeOpensLikeAnyOther) {
  Fence fence(seconds(105));
  fence.see({.as_of = seconds(101), .committed = Index{50}});
  EXPECT_TRUE(fence.look(facts(seconds(101))));
  EXPECT_EQ(fence.state(), FenceState::open);
}

// Q06: a machine that slept wakes after its deadline, and an old message is old.
TEST(FenceTest, AMachineThatSleptFencesBeforeAnythingElse) {
  Fence fence = open_at(seconds(100));
  fence.see({.as_of = seconds(101), .committed = Index{50}});
  EXPECT_TRUE(fence.look(facts(seconds(4000))));
  EXPECT_EQ(fence.state(), FenceState::closed);
  EXPECT_FALSE(fence.has_quorum(seconds(4000)));
}

}  // namespace
}  // namespace container
