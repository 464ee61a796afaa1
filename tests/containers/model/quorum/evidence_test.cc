#include "containers/model/quorum/evidence.h"

#include <gtest/gtest.h>

namespace container {
namespace {

using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t kTerm = 7;
constexpr NodeId kLeader{1};
constexpr NodeId kNode{2};
const std::set<NodeId> kVoters{NodeId{1}, NodeId{2}, NodeId{3}};

BeatAnswer answer(std::uint64_t number, std::uint64_t counter = 100, std::uint64_t term = kTerm) {
  return {.term = term, .number = number, .counter = counter};
}

// Q04, C09.
TEST(LeaderEvidenceTest, AMajorityIsAsOldAsTheBeatsThatItAnswered) {
  LeaderEvidence evidence(kLeader, kTerm);
  const std::uint64_t first = evidence.begin_beat(seconds(10));
  const std::uint64_t second = evidence.begin_beat(seconds(11));
  EXPECT_EQ(evidence.majority(kVoters), std::nullopt);
  evidence.on_answer(kNode, answer(first), seconds(15), false);
  EXPECT_EQ(evidence.majority(kVoters), seconds(10));
  evidence.on_answer(NodeId{3}, answer(second), seconds(16), false);
  EXPECT_EQ(evidence.majority(kVoters), seconds(11));
}

// C09.
TEST(LeaderEvidenceTest, WhoHasNoVoteIsInNoMajority) {
  LeaderEvidence evidence(kLeader, kTerm);
  const std::uint64_t number = evidence.begin_beat(seconds(10));
  evidence.on_answer(NodeId{8}, answer(number), seconds(11), false);
  evidence.on_answer(NodeId{9}, answer(number), seconds(11), false);
  EXPECT_EQ(evidence.majority(kVoters), std::nullopt);
  EXPECT_EQ(evidence.majority({kLeader}), seconds(10));
}

TEST(LeaderEvidenceTest, AnAnswerOfAnotherTermOrToAnUnknownBeatSaysNothing) {
  LeaderEvidence evidence(kLeader, kTerm);
  const std::uint64_t number = evidence.begin_beat(seconds(10));
  evidence.on_answer(kNode, answer(number, 100, kTerm - 1), seconds(11), false);
  evidence.on_answer(kNode, answer(number + 1), seconds(11), false);
  EXPECT_EQ(evidence.majority(kVoters), std::nullopt);
  EXPECT_EQ(evidence.echo(kNode), 0u);
}

// Q26.
TEST(LeaderEvidenceTest, ContactIsWhenACounterCameAndNotWhenItLeft) {
  LeaderEvidence evidence(kLeader, kTerm);
  EXPECT_TRUE(evidence.contacts().empty());
  const std::uint64_t number = evidence.begin_beat(seconds(10));
  evidence.on_answer(kNode, answer(number, 123), seconds(14), false);
  EXPECT_EQ(evidence.contacts().at(kNode), seconds(14));
  EXPECT_EQ(evidence.echo(kNode), 123u);
}

// Q21, Q26: else a node whose loops hang would never fence, and its work never go elsewhere.
TEST(LeaderEvidenceTest, TheCounterOfAFlaggedNodeIsNotEchoed) {
  LeaderEvidence evidence(kLeader, kTerm);
  const std::uint64_t number = evidence.begin_beat(seconds(10));
  evidence.on_answer(kNode, answer(number, 123), seconds(14), false);
  evidence.on_answer(kNode, answer(number, 124), seconds(15), true);
  EXPECT_EQ(evidence.echo(kNode), 123u);
  EXPECT_EQ(evidence.contacts().at(kNode), seconds(14));
}

// Q02, Q03: as of when the counter left, less what the majority is old.
TEST(FollowerEvidenceTest, OnlyAWholeRoundTripProvesAQuorum) {
  FollowerEvidence evidence(1000);
  Beat beat{.term = kTerm,
            .number = 1,
            .echo = 0,
            .majority_age_us = 100'000,
            .committed = {},
            .news = {}};
  EXPECT_EQ(evidence.on_beat(beat), std::nullopt);
  const std::uint64_t counter = evidence.begin_answer(seconds(20));
  EXPECT_EQ(evidence.on_beat(beat), std::nullopt);
  beat.echo = counter;
  beat.committed = core::Index{5};
  const Quorum expected{.as_of = seconds(20) - milliseconds(100), .committed = core::Index{5}};
  EXPECT_EQ(evidence.on_beat(beat), expected);
}

// Q03.
TEST(FollowerEvidenceTest, ALeaderWithoutAMajorityProvesNothing) {
  FollowerEvidence evidence(1000);
  const std::uint64_t counter = evidence.begin_answer(seconds(20));
  const Beat beat{.term = kTerm,
                  .number = 1,
                  .echo = counter,
                  .majority_age_us = {},
                  .committed = {},
                  .news = {}};
  EXPECT_EQ(evidence.on_beat(beat), std::nullopt);
}

// Q02.
TEST(FollowerEvidenceTest, ACounterOfAnEarlierProcessIsNotItsOwn) {
  FollowerEvidence before(1000);
  const std::uint64_t counter = before.begin_answer(seconds(20));
  FollowerEvidence after(900'000);
  (void)after.begin_answer(seconds(21));
  const Beat beat{.term = kTerm,
                  .number = 1,
                  .echo = counter,
                  .majority_age_us = 0,
                  .committed = {},
                  .news = {}};
  EXPECT_EQ(after.on_beat(beat), std::nullopt);
}

}  // namespace
}  // namespace container
