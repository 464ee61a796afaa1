// How the replicas of a simulated raft group receive and store the log.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "containers/adapters/raft/replica/raft_filters.h"
#include "containers/adapters/raft/replica/raft_writer.h"
#include "tests/containers/sim/raft_sim.h"

namespace adapters {
namespace {

using Change = RaftMember::Change;
using tests::RaftSim;

std::vector<RaftEntry> commands_of_term(std::uint64_t term, std::size_t count) {
  return {count, RaftEntry{term, kRaftCommand, encode_batch({"x"})}};
}

// Rule Q48: after an emergency, the whole state is in a snapshot at entry 1.
TEST(RaftSimTest, ANewMemberGetsTheSnapshotThatTheGroupBeganWith) {
  RaftSim sim(1, 0, 2);
  AppliedLog earlier;
  earlier.apply({"a", "b", "c"});
  sim.crash(1);
  sim.disk(1).bootstrap_from({{1, "1", kRaftVoter}}, earlier.encode());
  sim.start(1);
  sim.change(sim.elect(), Change::add, 2);
  sim.propose(1);
  EXPECT_TRUE(sim.run_until([&] { return sim.committed(2) == 5; })) << sim.describe();
  EXPECT_EQ(sim.breach(), "");
}

// Rule Q46: a follower would acknowledge entries that are not on its disk.
TEST(RaftSimTest, AWriteOfReplacedEntriesMakesNothingDurable) {
  sim::MemoryDisk disk([] { return 0; }, [] {});
  RaftWriter writer(disk, 0, {[] {}, [](const RaftSnapshot&) {}, [](const core::Error&) {}});
  writer.append(1, commands_of_term(1, 3));
  writer.append(2, commands_of_term(2, 1));
  writer.append(3, commands_of_term(2, 1));
  disk.finish_one();
  EXPECT_EQ(writer.durable_index(), 1u);
  while (disk.is_busy()) disk.finish_one();
  EXPECT_EQ(writer.durable_index(), 3u);
  EXPECT_EQ(disk.durable().entries.back().term, 2u);
}

// Rule Q47. The library would wait for the wrong entry, and refuse every later change.
TEST(RaftSimTest, AMemberThatGotAConfigurationBehindOtherEntriesCanChangeTheMembers) {
  RaftSim sim(1, 3, 5);
  const int leader = sim.elect();
  const int late = leader % 3 + 1;
  sim.isolate(late, true);
  sim.propose(leader);
  sim.change(leader, Change::add, 4);
  sim.run_for(200);
  sim.isolate(late, false);
  sim.run_for(500);
  const int third = late % 3 + 1;
  sim.isolate(third, true);
  sim.propose(leader);  // Now only `late` can succeed the leader.
  sim.run_for(200);
  sim.crash(leader);
  sim.isolate(third, false);
  ASSERT_EQ(sim.elect(), late);
  sim.change(late, Change::add, 5);
  EXPECT_TRUE(sim.run_until([&] { return sim.changed() == 2; }, 1'000));
  EXPECT_TRUE(sim.deaths().empty()) << sim.deaths().front();
}

// Rule Q47. A member receives two configurations at once, and the second is rolled back. With the
// voters from before the first, it would form a majority with one other member.
TEST(RaftSimTest, ARollbackReturnsToThePreviousConfiguration) {
  RaftSim sim(1, 0, 1);
  const auto voters = [](std::uint64_t term, std::uint64_t count) {
    std::vector<RaftServer> servers;
    for (std::uint64_t id = 1; id <= count; ++id) {
      servers.push_back({id, std::to_string(id), kRaftVoter});
    }
    return RaftEntry{term, kRaftConfiguration, encode_servers(servers)};
  };
  for (const int other : {2, 3, 4, 5}) sim.cut(1, other, true);
  sim.deliver(2, 1, AppendEntries{1, 0, 0, 1, {voters(1, 3)}});
  sim.run_for(10);
  sim.deliver(2, 1, AppendEntries{1, 1, 1, 2, {voters(1, 4), voters(1, 5)}});
  sim.deliver(3, 1, AppendEntries{2, 2, 1, 2, commands_of_term(2, 1)});
  sim.run_for(1'000);
  for (const bool is_trial : {true, false}) sim.deliver(2, 1, VoteResult{3, true, is_trial});
  EXPECT_FALSE(sim.standing(1).is_leader);
  sim.deliver(4, 1, VoteResult{3, true, true});
  for (const int voter : {2, 4}) sim.deliver(voter, 1, VoteResult{3, true, false});
  EXPECT_TRUE(sim.standing(1).is_leader);
}

// Earlier releases add a member in two steps, and their leader may stop after the first.
TEST(RaftSimTest, ALeaderGivesTheLogToASpare) {
  RaftSim sim(1, 0, 2);
  sim.crash(1);
  sim.disk(1).bootstrap({{1, "1", kRaftVoter}, {2, "2", kRaftSpare}});
  sim.start(1);
  sim.propose(sim.elect());
  sim.propose(1);
  EXPECT_TRUE(sim.run_until([&] { return sim.committed(2) == 4; })) << sim.describe();
}

TEST(RaftSimTest, AFollowerReceivesALargeBacklogInParts) {
  RaftSim sim(1, 3, 3);
  const int leader = sim.elect();
  const int late = leader % 3 + 1;
  sim.isolate(late, true);
  for (int i = 0; i < 10; ++i) sim.propose(leader, 1'000'000);
  sim.run_for(200);
  sim.isolate(late, false);
  EXPECT_TRUE(sim.run_until([&] { return sim.committed(late) == 20; }, 1'000)) << sim.describe();
}

// Without a message in every tick, the library sends a proposal only with the next heartbeat.
TEST(RaftSimTest, AProposalAfterAPauseDoesNotWaitForAHeartbeat) {
  RaftSim sim(1, 3, 3);
  const int leader = sim.elect();
  for (int proposed = 1; proposed <= 100; ++proposed) {
    sim.propose(leader);
    ASSERT_TRUE(sim.run_until([&] { return sim.acknowledged() == proposed; }, 15)) << proposed;
    sim.run_for(sim.random().below(150));
  }
}

// The library would crash on the entries that a snapshot has replaced.
TEST(RaftSimTest, ARepeatedMessageLosesItsCommittedEntries) {
  RaftEntries log({}, 1, commands_of_term(1, 5));
  log.compact(4, 1);
  const AppendEntries kept = without_committed(log, 4, {1, 1, 1, 2, commands_of_term(1, 4)});
  EXPECT_EQ(kept.previous_index, 4u);
  EXPECT_EQ(kept.previous_term, 1u);
  EXPECT_EQ(kept.entries.size(), 1u);
}

TEST(RaftFiltersTest, AMessageClaimsNoCommitBeyondItsEntries) {
  std::vector<RaftEntry> entries(3, RaftEntry{1, kRaftCommand, std::string(3 << 20, 'x')});
  const RaftEntries log({}, 1, std::move(entries));
  const AppendEntries sent = fill_append(log, 1, 3, core::NodeId{2}, {0, 0, 3});
  EXPECT_EQ(sent.entries.size(), 2u);
  EXPECT_EQ(sent.committed, 2u);
}

TEST(RaftFiltersTest, ALateRejectionNeverGoesBelowWhatWasAcknowledged) {
  EXPECT_EQ(without_stale_rejection({1, 7, 2}, 7), std::nullopt);
  EXPECT_EQ(without_stale_rejection({1, 9, 2}, 7), (AppendResult{1, 9, 7}));
  EXPECT_EQ(without_stale_rejection({1, 0, 2}, 7), (AppendResult{1, 0, 2}));
}

// The cut-off voter has the longest log and an old term. No leader exists to tell it a newer one.
TEST(RaftSimTest, APreVoteResponseCarriesTheNewerTerm) {
  RaftSim sim(1, 2, 2);
  sim.cut(1, 2, true);
  sim.deliver(1, 2, VoteRequest{9, 0, 0, false});
  sim.deliver(2, 1, AppendEntries{2, 1, 1, 1, commands_of_term(2, 1)});
  sim.cut(1, 2, false);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() == 1; }, 3'000)) << sim.describe();
  EXPECT_EQ(sim.standing(1).term, 10u);
}

}  // namespace
}  // namespace adapters
