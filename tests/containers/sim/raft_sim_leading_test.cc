// Who may lead a simulated raft group, and what a leader hands to the library.

#include <gtest/gtest.h>

#include "tests/containers/sim/raft_sim.h"

namespace adapters {
namespace {

using Change = RaftMember::Change;
using tests::RaftSim;

// Rule Q46: how far the log is committed is on no disk, and only an entry of its own term tells a
// leader.
TEST(RaftSimTest, ANewLeaderFindsWhatWasAcknowledgedThoughNobodyProposes) {
  RaftSim sim(1, 3, 3);
  sim.propose(sim.elect());
  ASSERT_TRUE(sim.run_until([&] { return sim.acknowledged() == 1; }));
  for (const int member : {1, 2, 3}) sim.crash(member);
  sim.run_for(100);  // The news of the commit is under way, and must find nobody.
  for (const int member : {1, 2, 3}) sim.start(member);
  ASSERT_EQ(sim.committed(1), 0u);
  EXPECT_TRUE(sim.run_until([&] {
    return sim.committed(1) == 2 && sim.committed(2) == 2 && sim.committed(3) == 2;
  })) << sim.describe();
}

// Rule Q46. The library heeds a change of members when it is written, and only if it is a follower
// then. A candidate would go on with three voters where there are five, and two of those are a
// majority beside the other three.
TEST(RaftSimTest, NobodyAsksForVotesWithEntriesThatAreNotOnItsDisk) {
  RaftSim sim(1, 3, 5);
  const int leader = sim.elect();
  const int slow = leader % 3 + 1;
  const int third = slow % 3 + 1;
  sim.stall_disk(slow);
  for (const int added : {4, 5}) {
    for (const Change what : {Change::add, Change::give_vote}) {
      sim.change(leader, what, added);
      sim.run_for(200);
    }
  }
  ASSERT_EQ(sim.changed(), 4);
  sim.isolate(slow, true);
  sim.isolate(third, true);
  sim.run_for(1'000);  // Longer than any election timeout.
  sim.wake_disk(slow);
  EXPECT_EQ(sim.standing(slow).members.size(), 5u);

  sim.cut(slow, third, false);
  sim.run_for(5'000);
  for (const int member : {leader, slow, third}) sim.propose(member);
  sim.run_for(200);
  EXPECT_EQ(sim.acknowledged(), 1) << sim.describe();
  EXPECT_EQ(sim.breach(), "");
}

// Rule Q46: they come faster than a follower answers, so its answer is never about the newest one.
TEST(RaftSimTest, SteadyProposalsDoNotPutOffTheCommit) {
  RaftSim sim(1, 3, 3);
  const int leader = sim.elect();
  for (int proposed = 1; proposed <= 500; ++proposed) {
    sim.propose(leader);
    sim.run_for(1);
    ASSERT_LT(proposed - sim.acknowledged(), 100) << "of " << proposed;
  }
  EXPECT_EQ(sim.breach(), "");
}

// Rule Q16: it asks on trial first, and that takes no term.
TEST(RaftSimTest, AFollowerThatWasCutOffComesBackToTheSameTermAndLeader) {
  RaftSim sim(1, 3, 3);
  const int leader = sim.elect();
  const std::uint64_t term = sim.standing(leader).term;
  const int away = leader % 3 + 1;
  sim.isolate(away, true);
  sim.run_for(10'000);
  ASSERT_FALSE(sim.standing(away).leader);

  // Its log is as good as any, and it is heard before it hears of the leader.
  sim.hold(leader, away);
  sim.isolate(away, false);
  sim.run_for(2'000);
  sim.let_go(leader, away);
  sim.run_for(2'000);
  for (const int member : {1, 2, 3}) {
    EXPECT_EQ(sim.standing(member).term, term) << sim.describe();
    EXPECT_EQ(sim.standing(member).leader, core::NodeId{static_cast<std::uint32_t>(leader)});
  }
}

}  // namespace
}  // namespace adapters
