#include "streams/model/groups/group.h"

#include <gtest/gtest.h>

namespace stream {
namespace {

using std::chrono::seconds;

class GroupTest : public testing::Test {
 protected:
  JoinRequest request(const std::string& member, const std::string& fresh = "") const {
    JoinRequest join;
    join.member = member;
    join.fresh_id = fresh;
    join.session_timeout = seconds(10);
    join.rebalance_timeout = seconds(60);
    join.protocol_type = "consumer";
    join.protocols = {{"range", "of " + (member.empty() ? fresh : member)}};
    return join;
  }
  JoinVerdict join(const JoinRequest& what) { return group.join(what, now, limits); }
  /// Joined, synced and stable, with everybody that is there.
  void settle() {
    now += seconds(1);
    group.tick(now);
    ASSERT_EQ(group.state(), GroupState::completing);
    group.assign({}, now);
  }
  void start(const std::string& member) {
    EXPECT_TRUE(join(request("", member)).is_waiting);
    settle();
  }
  GroupError beat(const std::string& member) {
    return group.heartbeat(member, std::nullopt, group.generation(), now);
  }

  GroupLimits limits{.initial_delay = seconds(0)};
  core::Time now = seconds(100);
  Group group{"g"};
};

TEST_F(GroupTest, TheFirstMemberLeadsTheFirstGeneration) {
  EXPECT_TRUE(join(request("", "a")).is_waiting);
  EXPECT_TRUE(group.is_joining("a"));
  EXPECT_TRUE(group.tick(now));
  EXPECT_EQ(group.generation(), 1);
  EXPECT_EQ(group.leader(), "a");
  EXPECT_EQ(group.protocol(), "range");
  EXPECT_EQ(group.sync("a", std::nullopt, 1, now), GroupError::none);
  group.assign({{"a", "all"}}, now);
  EXPECT_EQ(group.state(), GroupState::stable);
  EXPECT_EQ(group.find("a")->assignment, "all");
}

TEST_F(GroupTest, ANewGroupWaitsForMoreMembers) {
  limits.initial_delay = seconds(3);
  (void)join(request("", "a"));
  now += seconds(2);
  EXPECT_FALSE(group.tick(now));
  (void)join(request("", "b"));
  now += seconds(1);
  EXPECT_TRUE(group.tick(now));
  EXPECT_EQ(group.members().size(), 2u);
}

TEST_F(GroupTest, AClientThatKnowsHowComesAgainWithTheIdThatItIsGiven) {
  JoinRequest first = request("", "a");
  first.wants_id_first = true;
  const JoinVerdict told = join(first);
  EXPECT_EQ(told.error, GroupError::member_id_required);
  EXPECT_EQ(told.member, "a");
  EXPECT_TRUE(group.members().empty());
  JoinRequest second = request("a", "other");
  second.wants_id_first = true;
  EXPECT_TRUE(join(second).is_waiting);
  EXPECT_NE(group.find("a"), nullptr);
  EXPECT_EQ(join(request("made-up")).error, GroupError::unknown_member);
}

TEST_F(GroupTest, AnIdThatIsNotUsedInTimeIsForgotten) {
  JoinRequest first = request("", "a");
  first.wants_id_first = true;
  (void)join(first);
  now += seconds(11);
  group.tick(now);
  EXPECT_EQ(join(request("a")).error, GroupError::unknown_member);
}

TEST_F(GroupTest, ASecondMemberMakesTheFirstComeAgain) {
  start("a");
  (void)join(request("", "b"));
  EXPECT_EQ(group.state(), GroupState::preparing);
  EXPECT_EQ(beat("a"), GroupError::rebalance_in_progress);
  group.tick(now);
  EXPECT_TRUE(group.is_joining("b"));
  EXPECT_TRUE(join(request("a")).is_waiting);
  group.tick(now);
  EXPECT_EQ(group.generation(), 2);
  EXPECT_EQ(group.leader(), "a");
  EXPECT_EQ(group.sync("b", std::nullopt, 1, now), GroupError::illegal_generation);
}

TEST_F(GroupTest, WhoDoesNotComeAgainInTimeIsLeftOut) {
  start("a");
  (void)join(request("", "b"));
  for (int i = 0; i < 59; ++i) {
    now += seconds(1);
    EXPECT_EQ(beat("a"), GroupError::rebalance_in_progress);  // It lives, and does not come.
    EXPECT_FALSE(group.tick(now));
  }
  now += seconds(2);
  (void)beat("a");
  EXPECT_TRUE(group.tick(now));
  EXPECT_EQ(group.find("a"), nullptr);
  EXPECT_EQ(group.leader(), "b");
}

TEST_F(GroupTest, ASilentMemberIsTakenOutAndTheOthersShareItsPart) {
  start("a");
  (void)join(request("", "b"));
  (void)join(request("a"));
  settle();
  now += seconds(8);
  EXPECT_EQ(beat("a"), GroupError::none);
  now += seconds(4);
  EXPECT_TRUE(group.tick(now));
  EXPECT_EQ(group.find("b"), nullptr);
  EXPECT_EQ(group.state(), GroupState::preparing);
}

TEST_F(GroupTest, WhoWaitsToBeJoinedIsNotSilent) {
  start("a");
  (void)join(request("", "b"));
  now += seconds(9);
  (void)beat("a");
  now += seconds(9);
  group.tick(now);
  EXPECT_NE(group.find("b"), nullptr);
}

TEST_F(GroupTest, TheLastOneToLeaveLeavesAnEmptyGroupOfTheNextGeneration) {
  start("a");
  EXPECT_EQ(group.leave("a", std::nullopt, now), GroupError::none);
  group.tick(now);
  EXPECT_EQ(group.state(), GroupState::empty);
  EXPECT_EQ(group.generation(), 2);
  EXPECT_EQ(group.leave("a", std::nullopt, now), GroupError::unknown_member);
}

TEST_F(GroupTest, AFollowerThatRepeatsItselfMovesNobody) {
  start("a");
  (void)join(request("", "b"));
  (void)join(request("a"));
  settle();
  const std::string follower = group.leader() == "a" ? "b" : "a";
  const JoinVerdict again = join(request(follower));
  EXPECT_FALSE(again.is_waiting);
  EXPECT_EQ(group.state(), GroupState::stable);
  EXPECT_TRUE(join(request(group.leader())).is_waiting);
  EXPECT_EQ(group.state(), GroupState::preparing);
}

TEST_F(GroupTest, WhatNobodyElseSpeaksIsRefused) {
  start("a");
  JoinRequest other = request("", "b");
  other.protocols = {{"sticky", ""}};
  EXPECT_EQ(join(other).error, GroupError::inconsistent_protocol);
  other.protocols = {{"sticky", ""}, {"range", ""}};
  EXPECT_TRUE(join(other).is_waiting);
  JoinRequest none = request("", "c");
  none.protocols.clear();
  EXPECT_EQ(join(none).error, GroupError::inconsistent_protocol);
}

TEST_F(GroupTest, SessionsHaveBounds) {
  JoinRequest quick = request("", "a");
  quick.session_timeout = seconds(5);
  EXPECT_EQ(join(quick).error, GroupError::invalid_session_timeout);
  quick.session_timeout = std::chrono::minutes(31);
  EXPECT_EQ(join(quick).error, GroupError::invalid_session_timeout);
}

TEST_F(GroupTest, AStaticMembersNewProcessTakesItsPlaceWithoutARebalance) {
  JoinRequest first = request("", "a1");
  first.instance = "one";
  first.protocols = {{"range", "same"}};
  EXPECT_TRUE(join(first).is_waiting);
  group.tick(now);
  group.assign({{"a1", "part"}}, now);
  JoinRequest again = first;
  again.fresh_id = "a2";
  const JoinVerdict verdict = join(again);
  EXPECT_TRUE(verdict.is_replaced);
  EXPECT_EQ(verdict.member, "a2");
  EXPECT_EQ(group.generation(), 1);
  EXPECT_EQ(group.find("a2")->assignment, "part");
  EXPECT_EQ(group.heartbeat("a1", "one", 1, now), GroupError::fenced_instance);
  EXPECT_EQ(group.heartbeat("a2", "one", 1, now), GroupError::none);
  JoinRequest old = first;
  old.member = "a1";
  EXPECT_EQ(join(old).error, GroupError::fenced_instance);
}

TEST_F(GroupTest, AStaticMemberWithOtherWishesMakesARebalance) {
  JoinRequest first = request("", "a1");
  first.instance = "one";
  (void)join(first);
  group.tick(now);
  group.assign({}, now);
  JoinRequest again = first;
  again.fresh_id = "a2";
  again.wants_others = true;
  EXPECT_TRUE(join(again).is_waiting);
}

// What clients say of themselves names the partitions that they have: none, in a new process.
TEST_F(GroupTest, AStaticMembersNewProcessNeedNotSayWhatTheOldOneHad) {
  JoinRequest first = request("", "a1");
  first.instance = "one";
  (void)join(first);
  group.tick(now);
  group.assign({{"a1", "part"}}, now);
  JoinRequest again = first;
  again.fresh_id = "a2";
  again.protocols = {{"range", "it had nothing"}};
  EXPECT_TRUE(join(again).is_replaced);
  again.fresh_id = "a3";
  again.protocols = {{"sticky", ""}, {"range", ""}};
  EXPECT_TRUE(join(again).is_waiting) << "the group would choose another protocol";
}

TEST_F(GroupTest, OffsetsAreCommittedByTheGenerationThatIsOrByWhoIsAlone) {
  EXPECT_EQ(group.commit("", std::nullopt, -1, now), GroupError::none);
  start("a");
  EXPECT_EQ(group.commit("", std::nullopt, -1, now), GroupError::unknown_member);
  EXPECT_EQ(group.commit("a", std::nullopt, 1, now), GroupError::none);
  EXPECT_EQ(group.commit("a", std::nullopt, 0, now), GroupError::illegal_generation);
  (void)join(request("", "b"));
  EXPECT_EQ(group.commit("a", std::nullopt, 1, now), GroupError::none);  // Before it comes again.
  (void)join(request("a"));
  group.tick(now);
  EXPECT_EQ(group.commit("a", std::nullopt, 2, now), GroupError::rebalance_in_progress);
}

TEST_F(GroupTest, MembersThatNeverSyncAreAskedToJoinAgain) {
  (void)join(request("", "a"));
  group.tick(now);
  ASSERT_EQ(group.state(), GroupState::completing);
  for (int i = 0; i < 8; ++i) {
    now += seconds(8);
    (void)beat("a");
    group.tick(now);
  }
  EXPECT_EQ(group.state(), GroupState::preparing);
}

/// P25: who takes over goes on with the same members and generation.
TEST_F(GroupTest, WhatIsRestoredGoesOnAsItWas) {
  GroupMember member;
  member.id = "a";
  member.session_timeout = seconds(10);
  member.protocols = {{"range", "of a"}};
  member.assignment = "part";
  group.restore(7, "consumer", "range", "a", {member}, now);
  EXPECT_EQ(group.state(), GroupState::stable);
  now += seconds(9);
  EXPECT_EQ(group.heartbeat("a", std::nullopt, 7, now), GroupError::none);
  EXPECT_EQ(group.find("a")->assignment, "part");
  EXPECT_EQ(group.metadata_of(*group.find("a")), "of a");
  now += seconds(11);
  EXPECT_TRUE(group.tick(now));
}

}  // namespace
}  // namespace stream
