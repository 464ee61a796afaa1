#include "containers/model/quorum/probe_tracker.h"

#include <gtest/gtest.h>

#include "containers/model/quorum/timing.h"

namespace container {
namespace {
namespace probe_tracker_test {

using core::Index;
using core::NodeId;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr NodeId kNode{2};

/// Looks as often as a leader does.
void wait(ProbeTracker& tracker, core::Time from, core::Time until) {
  for (core::Time now = from; now < until; now += kWatchInterval) tracker.look(now);
  tracker.look(until);
}

State cluster(bool is_reachable) {
  State state;
  state.lead.index = Index{9};
  NodeRow row;
  row.is_reachable = is_reachable;
  row.flagged = Index{4};
  state.nodes[kNode] = row;
  return state;
}

ProbeAnswer good(Index applied = Index{100}) {
  return {.applied = applied, .pass_age_ms = 100, .problem = "", .is_fenced = false};
}

// C02, C05.
TEST(ProbeTrackerTest, ANewLeaderWaitsAFullTimeoutBeforeItCallsAnyoneSilent) {
  ProbeTracker tracker(seconds(1000));
  (void)tracker.begin_probe(kNode, Index{1});
  wait(tracker, seconds(1000), seconds(1030));
  EXPECT_EQ(tracker.silence(kNode), seconds(30));
  EXPECT_TRUE(plan_reachability(cluster(true), tracker, 0).empty());
  wait(tracker, seconds(1030), seconds(1031));
  const std::vector<SetReachable> expected{{.lead = Index{9},
                                            .node = kNode,
                                            .reachable = false,
                                            .seen = Index{4},
                                            .silent_ms = 31'000,
                                            .at_ms = 77}};
  EXPECT_EQ(plan_reachability(cluster(true), tracker, 77), expected);
}

// Q39: it says so itself, and answers until it is off.
TEST(ProbeTrackerTest, AMachineThatGoesOffIsNotCalledReachableForItsAnswers) {
  ProbeTracker tracker(seconds(0));
  tracker.on_answer(kNode, tracker.begin_probe(kNode, Index{1}), good(Index{3}));
  EXPECT_TRUE(plan_reachability(cluster(false), tracker, 0).empty()) << "it had not said so yet";
  tracker.on_answer(kNode, tracker.begin_probe(kNode, Index{1}), good());
  EXPECT_EQ(plan_reachability(cluster(false), tracker, 0).size(), 1u);
  ProbeAnswer last = good();
  last.is_stopping = true;
  tracker.on_answer(kNode, tracker.begin_probe(kNode, Index{1}), last);
  EXPECT_TRUE(plan_reachability(cluster(false), tracker, 0).empty());
  tracker.on_answer(kNode, tracker.begin_probe(kNode, Index{1}), good());
  EXPECT_EQ(plan_reachability(cluster(false), tracker, 0).size(), 1u);
}

// Q04: not as of when the answer came.
TEST(ProbeTrackerTest, AnAnswerIsDatedByWhenItsProbeLeft) {
  ProbeTracker tracker(seconds(0));
  const ProbeTracker::Probe probe = tracker.begin_probe(kNode, Index{1});
  wait(tracker, seconds(0), seconds(4));
  tracker.on_answer(kNode, probe, good());
  EXPECT_EQ(tracker.silence(kNode), seconds(4));
}

// C04.
TEST(ProbeTrackerTest, ANodeThatAnswersAgainIsReachable) {
  ProbeTracker tracker(seconds(0));
  EXPECT_TRUE(plan_reachability(cluster(false), tracker, 0).empty());
  const ProbeTracker::Probe probe = tracker.begin_probe(kNode, Index{1});
  EXPECT_TRUE(plan_reachability(cluster(false), tracker, 0).empty());
  tracker.on_answer(kNode, probe, good());
  const std::vector<SetReachable> plan = plan_reachability(cluster(false), tracker, 0);
  ASSERT_EQ(plan.size(), 1u);
  EXPECT_TRUE(plan[0].reachable);
}

// Q06.
TEST(ProbeTrackerTest, ALeaderThatWasPausedHasNotSeenOthersSilent) {
  ProbeTracker tracker(seconds(0));
  (void)tracker.begin_probe(kNode, Index{1});
  wait(tracker, seconds(0), seconds(5));
  tracker.look(seconds(3600));
  EXPECT_LT(tracker.silence(kNode), seconds(6));
}

// Q23.
TEST(ProbeTrackerTest, AnAnswerFromLoopsThatStandStillCountsAsNone) {
  ProbeTracker tracker(seconds(0));
  wait(tracker, seconds(0), seconds(1));
  const ProbeTracker::Probe first = tracker.begin_probe(kNode, Index{50});
  wait(tracker, seconds(1), seconds(6));
  tracker.on_answer(
      kNode, first,
      {.applied = Index{50}, .pass_age_ms = 11'000, .problem = "", .is_fenced = false});
  EXPECT_FALSE(tracker.has_answered(kNode));
  const ProbeTracker::Probe second = tracker.begin_probe(kNode, Index{60});
  tracker.on_answer(kNode, second, good(Index{49}));
  EXPECT_FALSE(tracker.has_answered(kNode));
  EXPECT_EQ(tracker.problem(kNode),
            "the node is behind and has applied only 49 of 50 command log entries");
  tracker.on_answer(kNode, second, good(Index{50}));
  EXPECT_TRUE(tracker.has_answered(kNode));
  EXPECT_EQ(tracker.problem(kNode), "");
}

TEST(ProbeTrackerTest, ANodeThatJoinsLaterHasAFullTimeoutToo) {
  ProbeTracker tracker(seconds(0));
  wait(tracker, seconds(0), seconds(500));
  EXPECT_EQ(tracker.silence(kNode), seconds(0));
  (void)tracker.begin_probe(kNode, Index{1});
  wait(tracker, seconds(500), seconds(501));
  EXPECT_EQ(tracker.silence(kNode), seconds(1));
}

}  // namespace probe_tracker_test
}  // namespace
}  // namespace container
