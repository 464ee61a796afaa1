// How the members of a simulated raft group are changed.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/containers/sim/raft_sim.h"

namespace adapters {
namespace {

using Change = RaftMember::Change;
using tests::RaftSim;

/// Whether each member votes.
using Votes = std::map<int, bool>;

Votes votes_at(const RaftSim& sim, int member) {
  Votes votes;
  for (const ports::Member& known : sim.standing(member).members) {
    votes[static_cast<int>(core::raw(known.node))] = known.is_voter;
  }
  return votes;
}

// Rule Q47. Two leaders in a row each remove another one of four voters. Each of the two groups of
// three has a majority that the other one never hears from.
TEST(RaftSimTest, ALeaderChangesNoMembersBeforeItsBarrierIsCommitted) {
  RaftSim sim(1, 4, 4);
  const int old = sim.elect();
  const int removed = old % 4 + 1;
  sim.isolate(old, true);
  sim.change(old, Change::remove, removed);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.leader() != old; }));
  const int next = sim.leader();

  int ally = 1;  // Of the old one. It has voted, and does not get the barrier.
  while (ally == old || ally == removed || ally == next) ++ally;
  sim.isolate(ally, true);
  sim.change(next, Change::remove, old);
  sim.propose(next);
  sim.run_for(200);
  EXPECT_EQ(sim.changed(), 0);

  sim.cut(old, ally, false);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() == old && sim.standing(old).is_settled; }));
  sim.propose(old);
  sim.run_for(200);
  EXPECT_EQ(sim.acknowledged(), 1);
  EXPECT_EQ(sim.breach(), "");
}

/// A leader commits an entry, behind `earlier` ones, when it has begun a change that nobody else
/// ever gets.
void commit_beside_an_open_change(int earlier) {
  SCOPED_TRACE(fmt::format("behind {} entries", earlier));
  RaftSim sim(1, 3, 4);
  const int old = sim.elect();
  const int others[] = {old % 3 + 1, (old + 1) % 3 + 1};
  for (int i = 0; i < earlier; ++i) {
    sim.propose(old);
    sim.run_for(30);
  }
  for (const int other : others) sim.hold(other, old);
  sim.propose(old);
  sim.run_for(30);
  for (const int other : others) sim.hold(old, other);
  sim.change(old, Change::add, 4);
  for (const int other : others) sim.let_go(other, old);
  ASSERT_TRUE(sim.run_until([&] { return sim.acknowledged() == earlier + 1; }));
  sim.run_for(10);  // The change and the snapshot reach its disk.
  sim.crash(old);

  const int next = sim.elect();
  for (const int other : others) sim.let_go(old, other);
  sim.start(old);
  ASSERT_EQ(votes_at(sim, old).size(), 4u);
  sim.propose(next);
  ASSERT_TRUE(sim.run_until(
      [&] { return sim.acknowledged() == earlier + 2 && sim.committed(old) == sim.agreed(); }));
  EXPECT_EQ(votes_at(sim, old), (Votes{{1, true}, {2, true}, {3, true}}));
}

// Rule Q47: what is in a snapshot cannot be taken back. With one of these entries a snapshot is
// due.
TEST(RaftSimTest, NoSnapshotHoldsAChangeOfMembersThatIsNotAgreedOn) {
  for (int earlier = 0; earlier < 25; ++earlier) commit_beside_an_open_change(earlier);
}

// Rules Q17 and Q47: there is one slot for changes, and a promotion holds it while it waits.
TEST(RaftSimTest, AMemberThatCannotCatchUpBlocksNobody) {
  RaftSim sim(1, 1, 3);
  sim.crash(2);
  sim.elect();
  sim.change(1, Change::add, 2);
  ASSERT_TRUE(sim.run_until([&] { return sim.changed() == 1; }, 100));
  sim.change(1, Change::give_vote, 2);
  for (int proposed = 1; proposed <= 40; ++proposed) {
    sim.propose(1);
    sim.run_for(50);
    ASSERT_EQ(sim.acknowledged(), proposed);
  }
  EXPECT_EQ(sim.changed(), 1);

  sim.change(1, Change::add, 3);
  ASSERT_TRUE(sim.run_until([&] { return sim.changed() == 2; }, 100));
  sim.change(1, Change::give_vote, 3);
  ASSERT_TRUE(sim.run_until([&] { return sim.changed() == 3; }, 1'000));
  sim.propose(1);
  EXPECT_TRUE(sim.run_until([&] { return sim.committed(3) == 82; }, 1'000)) << sim.describe();
  EXPECT_EQ(votes_at(sim, 3), (Votes{{1, true}, {2, false}, {3, true}}));
}

// ---- a crash at every step -------------------------------------------------------------------

enum class Victim { leader, subject, all };

struct Crash {
  Change what;
  int voters;  // Before the change. One more member waits to be added, or to get a vote.
  Victim victim;
  std::size_t written;    // Of the writes that are under way.
  std::uint64_t away_ms;  // 0: what it has sent still arrives. Else others may elect.
};

/// Starts who has ended and asks for the change again, as the drivers do, until it is answered.
bool insist(RaftSim& sim, int members, Change what, int subject) {
  const int before = sim.changed();
  for (int round = 0; round < 100; ++round) {
    for (int member = 1; member <= members; ++member) {
      if (!sim.runs(member)) sim.start(member);
    }
    if (sim.changed() > before) return true;
    if (sim.leader() != 0) sim.change(sim.leader(), what, subject);
    sim.run_for(200);
  }
  return false;
}

/// All who shall be members know just these, and get one more entry.
void expect_agreement(RaftSim& sim, const Votes& wanted) {
  const int before = sim.acknowledged();
  sim.propose(sim.elect());
  const auto is_there = [&](const auto& member) {
    if (!sim.runs(member.first)) sim.start(member.first);
    return sim.committed(member.first) == sim.agreed() && votes_at(sim, member.first) == wanted;
  };
  EXPECT_TRUE(sim.run_until([&] {
    return std::all_of(wanted.begin(), wanted.end(), is_there) && sim.acknowledged() > before;
  })) << sim.describe();
  EXPECT_EQ(sim.breach(), "");
  EXPECT_TRUE(sim.deaths().empty()) << sim.deaths().front();
}

/// A step is a message that arrives, a write that ends, or a tick. False: the change was over
/// before that one.
bool crash_at(const Crash& crash, int step) {
  SCOPED_TRACE(fmt::format("change {}, {} voters, victim {}, {} written, away {} ms, step {}",
                           static_cast<int>(crash.what), crash.voters,
                           static_cast<int>(crash.victim), crash.written, crash.away_ms, step));
  const int members = crash.voters + 1;
  RaftSim sim(1, crash.voters, members);
  const int leader = sim.elect();
  const bool grows = crash.what == Change::add || crash.what == Change::give_vote;
  const int subject = grows ? members : leader % crash.voters + 1;
  if (crash.what == Change::give_vote) {
    EXPECT_TRUE(insist(sim, members, Change::add, subject));
  }
  Votes wanted = votes_at(sim, leader);
  wanted[subject] = crash.what == Change::give_vote;
  if (crash.what == Change::remove) wanted.erase(subject);

  const int before = sim.changed();
  sim.propose(leader);
  sim.change(leader, crash.what, subject);
  int taken = 0;
  std::uint64_t open_at_ms = sim.now_ms();
  sim.run_until([&] {
    if (sim.changed() == before) open_at_ms = sim.now_ms();
    return taken++ == step;
  });
  if (sim.now_ms() > open_at_ms + 100) return false;  // All have heard of it by now.
  EXPECT_LT(step, 1'000) << "it does not end";

  const bool was_answered = sim.changed() > before;
  for (int member = 1; member <= members; ++member) {
    const int chosen = crash.victim == Victim::leader ? leader : subject;
    if (crash.victim != Victim::all && member != chosen) continue;
    sim.crash(member, crash.written);
    sim.isolate(member, true);
  }
  sim.run_for(crash.away_ms);
  for (int member = 1; member <= members; ++member) {
    sim.isolate(member, false);
    if (!sim.runs(member)) sim.start(member);
  }
  // What was answered has to hold without being asked for again.
  EXPECT_TRUE(was_answered || insist(sim, members, crash.what, subject)) << sim.describe();
  if (!testing::Test::HasFailure()) expect_agreement(sim, wanted);
  return true;
}

void crash_at_every_step(Change what, int voters) {
  for (const Victim victim : {Victim::leader, Victim::subject, Victim::all}) {
    for (const std::size_t written : {0u, 1u, 9u}) {
      for (const std::uint64_t away_ms : {0u, 1'500u}) {
        const Crash crash{what, voters, victim, written, away_ms};
        for (int step = 0; !testing::Test::HasFailure() && crash_at(crash, step);) ++step;
      }
    }
  }
}

// Rule Q47, as the next three.
TEST(RaftSimTest, ACrashAtAnyStepOfAddingAMemberLosesNothing) {
  for (const int voters : {1, 2, 3}) crash_at_every_step(Change::add, voters);
}

TEST(RaftSimTest, ACrashAtAnyStepOfGivingAVoteLosesNothing) {
  for (const int voters : {1, 2, 3}) crash_at_every_step(Change::give_vote, voters);
}

TEST(RaftSimTest, ACrashAtAnyStepOfTakingAVoteLosesNothing) {
  for (const int voters : {2, 3, 4}) crash_at_every_step(Change::take_vote, voters);
}

TEST(RaftSimTest, ACrashAtAnyStepOfRemovingAMemberLosesNothing) {
  for (const int voters : {2, 3, 4}) crash_at_every_step(Change::remove, voters);
}

}  // namespace
}  // namespace adapters
