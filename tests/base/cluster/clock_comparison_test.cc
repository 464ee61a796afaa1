#include "base/cluster/clock_comparison.h"

#include <gtest/gtest.h>

namespace cluster {
namespace {

using core::NodeId;

constexpr NodeId kSelf{1};
constexpr core::WallMs kNow = 1'800'000'000'000;

Nodes told(core::WallMs second, core::WallMs third = kNow) {
  Nodes all;
  all.rows[kSelf] = NodeRow{.address = "", .told_ms = 1};
  all.rows[NodeId{2}] = NodeRow{.address = "", .told_ms = second};
  all.rows[NodeId{3}] = NodeRow{.address = "", .told_ms = third};
  return all;
}

TEST(ClockComparisonTest, ClocksAgreeOnceAllOthersHaveToldTheSameTime) {
  ClockComparison clocks(kSelf);
  clocks.look(told(0), kNow);
  EXPECT_FALSE(clocks.is_agreed()) << "node 2 never said what time it is";
  EXPECT_FALSE(clocks.differs(NodeId{2}));
  clocks.look(told(kNow), kNow + 1'000);
  EXPECT_TRUE(clocks.is_agreed());
  EXPECT_FALSE(clocks.look(told(kNow), kNow + 3'600'000));
  EXPECT_TRUE(clocks.is_agreed()) << "nobody told anything since";
}

TEST(ClockComparisonTest, ItIsRememberedWhoAgreedUntilItWasFenced) {
  ClockComparison clocks(kSelf);
  Nodes nodes = told(kNow, kNow - 3'600'000);
  clocks.look(nodes, kNow);
  for (const NodeId id : {NodeId{2}, NodeId{3}}) nodes.rows[id].fenced = true;
  clocks.look(nodes, kNow + 7'000);
  EXPECT_TRUE(clocks.has_agreed({NodeId{2}, core::Epoch{}}));
  EXPECT_FALSE(clocks.has_agreed({NodeId{2}, core::Epoch{1}})) << "another life";
  EXPECT_FALSE(clocks.has_agreed({NodeId{3}, core::Epoch{}}));
}

TEST(ClockComparisonTest, AClockThatIsAheadIsNamedAtOnce) {
  ClockComparison clocks(kSelf);
  clocks.look(told(kNow), kNow);
  EXPECT_TRUE(clocks.look(told(kNow + 61'000), kNow + 1'000));
  EXPECT_FALSE(clocks.is_agreed());
  EXPECT_TRUE(clocks.differs(NodeId{2}));
  clocks.look(told(kNow + 2'000), kNow + 2'000);
  EXPECT_TRUE(clocks.is_agreed());
}

TEST(ClockComparisonTest, OneThatIsBehindIsNamedAtItsSecondWordForTheFirstMayBeLate) {
  ClockComparison clocks(kSelf);
  clocks.look(told(kNow), kNow);
  clocks.look(told(kNow + 1'000), kNow + 60'000);
  EXPECT_FALSE(clocks.is_agreed());
  EXPECT_FALSE(clocks.differs(NodeId{2}));
  clocks.look(told(kNow + 11'000), kNow + 70'000);
  EXPECT_TRUE(clocks.differs(NodeId{2}));
}

TEST(ClockComparisonTest, TheFirstWordOfANodeThatJoinedCounts) {
  ClockComparison clocks(kSelf);
  clocks.look(told(0), kNow);
  clocks.look(told(kNow - 60'000), kNow + 1'000);
  EXPECT_TRUE(clocks.differs(NodeId{2}));
}

TEST(ClockComparisonTest, WhatWasToldBeforeTheFirstLookIsOldOrFromTheFuture) {
  ClockComparison clocks(kSelf);
  clocks.look(told(kNow - 86'400'000, kNow + 86'400'000), kNow);
  EXPECT_FALSE(clocks.is_agreed());
  EXPECT_FALSE(clocks.differs(NodeId{2}));
  EXPECT_TRUE(clocks.differs(NodeId{3}));
}

TEST(ClockComparisonTest, WhoIsFencedHasNoSay) {
  ClockComparison clocks(kSelf);
  clocks.look(told(kNow), kNow);
  Nodes nodes = told(kNow + 86'400'000);
  clocks.look(nodes, kNow + 1'000);
  ASSERT_FALSE(clocks.is_agreed());
  nodes.rows[NodeId{2}].fenced = true;
  clocks.look(nodes, kNow + 2'000);
  EXPECT_TRUE(clocks.is_agreed());
}

TEST(ClockComparisonTest, AClockIsConfirmedByOneThatToldTheSameTimeJustNow) {
  const Nodes nodes = told(kNow);
  EXPECT_TRUE(ClockComparison::is_confirmed(nodes, kSelf, kNow + 9'000));
  EXPECT_FALSE(ClockComparison::is_confirmed(nodes, kSelf, kNow + 60'000));
  EXPECT_FALSE(ClockComparison::is_confirmed(nodes, kSelf, kNow - 60'000));
  EXPECT_FALSE(ClockComparison::is_confirmed(nodes, kSelf, 1)) << "its own word does not count";
}

}  // namespace
}  // namespace cluster
