#include "containers/model/roster/membership.h"

#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::NodeId;
using tests::ContainerWorld;
using Kind = GroupChange::Kind;

constexpr NodeId kA{1};
constexpr NodeId kB{2};
constexpr NodeId kC{3};
constexpr GroupMember kVoterA{kA, true};
constexpr GroupMember kVoterB{kB, true};
constexpr GroupMember kVoterC{kC, true};

// Q47
TEST(MembershipTest, ANodeIsAddedWithoutAVoteAndGetsItOnceItHasCaughtUp) {
  const ContainerWorld world(2);
  const State& state = world.state();
  EXPECT_EQ(plan_membership(state, {kVoterA}, kA), (GroupChange{Kind::add, kB, "b:1"}));
  const GroupMember lagging{kB, false, kMostBehind + 1};
  EXPECT_EQ(plan_membership(state, {kVoterA, lagging}, kA), std::nullopt);
  const GroupMember current{kB, false, kMostBehind};
  EXPECT_EQ(plan_membership(state, {kVoterA, current}, kA), (GroupChange{Kind::promote, kB, ""}));
  EXPECT_EQ(plan_membership(state, {kVoterA, kVoterB}, kA), std::nullopt);
}

// Q47
TEST(MembershipTest, ALearnerThatIsSilentGetsNoVote) {
  ContainerWorld world(3);
  world.set_reachable(3, false);
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, {kC, false}}, kA), std::nullopt);
}

// Q17
TEST(MembershipTest, ANodeThatIsGoneIsRemovedWithoutItsAnswer) {
  ContainerWorld world(3);
  world.set_reachable(3, false);
  world.apply(RemoveNode{.node = kC});
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA),
            (GroupChange{Kind::remove, kC, ""}));
}

// Q47
TEST(MembershipTest, NoVoteIsTakenThatWouldLeaveTooFewWhoAnswer) {
  ContainerWorld world(3);
  world.apply(SetRole{.node = kB, .role = NodeRole::learner});
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA),
            (GroupChange{Kind::demote, kB, ""}));
  world.set_reachable(3, false);
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA), std::nullopt);
}

// Q47
TEST(MembershipTest, OfTwoRemovedVotersOneThatRespondsStaysUntilTheOtherIsGone) {
  ContainerWorld world(3);
  world.apply(RemoveNode{.node = kB});
  world.apply(RemoveNode{.node = kC});
  const GroupMember live_b{.node = kB, .is_voter = true, .answers_beats = true};
  const GroupMember live_c{.node = kC, .is_voter = true, .answers_beats = true};
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, live_b, kVoterC}, kA),
            (GroupChange{Kind::remove, kC, ""}));
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, live_c}, kA),
            (GroupChange{Kind::remove, kB, ""}));
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA), std::nullopt);
}

// Q47
TEST(MembershipTest, AChangeReliesOnARemovedVoterOnlyIfNoOtherChangeIsPossible) {
  ContainerWorld world(3);
  world.apply(SetRole{.node = kB, .role = NodeRole::learner});
  world.apply(RemoveNode{.node = kC});
  const std::vector<GroupMember> members{
      kVoterA, kVoterB, {.node = kC, .is_voter = true, .answers_beats = true}};
  EXPECT_EQ(plan_membership(world.state(), members, kA), (GroupChange{Kind::remove, kC, ""}));
  world.set_reachable(2, false);
  EXPECT_EQ(plan_membership(world.state(), members, kA), (GroupChange{Kind::demote, kB, ""}));
}

TEST(MembershipTest, TheLeaderItselfGoesLast) {
  ContainerWorld world(3);
  world.apply(SetRole{.node = kC, .role = NodeRole::learner});
  world.apply(SetRole{.node = kA, .role = NodeRole::learner});
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA),
            (GroupChange{Kind::demote, kC, ""}));
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, {kC, false}}, kA),
            (GroupChange{Kind::demote, kA, ""}));
}

TEST(MembershipTest, ALeaderThatWasRemovedGoesFirstAndWhoeverIsCalledSilent) {
  ContainerWorld world(3);
  world.apply(RemoveNode{.node = kA});
  world.set_reachable(3, false);
  const GroupChange goes{Kind::remove, kA, ""};
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, kVoterB, kVoterC}, kA), goes);
  EXPECT_EQ(plan_membership(world.state(), {kVoterA, {kB, false}, kVoterC}, kA), goes);
}

TEST(MembershipTest, ALeaderThatWasRemovedMakesASuccessorIfItVotesAlone) {
  ContainerWorld world(3);
  world.apply(RemoveNode{.node = kA});
  world.set_reachable(2, false);
  const std::vector<GroupMember> members{kVoterA, {kB, false}, {kC, false}};
  EXPECT_EQ(plan_membership(world.state(), members, kA), (GroupChange{Kind::promote, kC, ""}));
  world.set_reachable(3, false);
  EXPECT_EQ(plan_membership(world.state(), members, kA), (GroupChange{Kind::promote, kB, ""}));
}

}  // namespace
}  // namespace container
