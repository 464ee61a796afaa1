#include "tests/containers/sim/raft_sim.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "tests/base/support/seeds.h"

namespace adapters {
namespace {

using Change = RaftMember::Change;
using tests::RaftSim;

constexpr int kMembers = 6;

int any(RaftSim& sim) {
  return 1 + static_cast<int>(sim.random().below(kMembers));
}

/// `gone` are those that were told to leave. A number is never used twice (rule Q31).
void change_members(RaftSim& sim, std::set<int>& gone) {
  const int leader = sim.leader();
  if (leader == 0) return;
  constexpr Change kAll[] = {Change::add,       Change::add,       Change::give_vote,
                             Change::give_vote, Change::take_vote, Change::remove};
  const int about = any(sim);
  const Change what = kAll[sim.random().below(std::size(kAll))];
  const auto members = sim.standing(leader).members;
  const bool is_member = std::any_of(members.begin(), members.end(), [&](const auto& member) {
    return core::raw(member.node) == static_cast<std::uint32_t>(about);
  });
  if (what == Change::remove && is_member) gone.insert(about);
  if (what == Change::add && gone.contains(about)) return;
  sim.change(leader, what, about);
}

void mishap(RaftSim& sim, std::set<int>& gone) {
  const int member = any(sim);
  switch (sim.random().below(10)) {
    case 0:
    case 1:
      if (sim.runs(member)) return sim.crash(member);
      return sim.start(member);
    case 2: return sim.isolate(member, true);
    case 3: return sim.isolate(member, false);
    case 4: return sim.hold(member, any(sim));
    case 5: return sim.let_go(member, any(sim));
    case 6: return sim.set_disk_ms(member, sim.random().chance(50) ? 2 : 400);
    case 7: sim.disk(member).fails = sim.random().chance(20); return;
    case 8: return change_members(sim, gone);
    default:  // While what it says is on some disks only.
      change_members(sim, gone);
      sim.run_for(sim.random().below(8));
      if (sim.runs(member)) sim.crash(member);
  }
}

void heal(RaftSim& sim) {
  sim.lost_percent = 0;
  for (int member = 1; member <= kMembers; ++member) {
    sim.isolate(member, false);
    sim.set_disk_ms(member, 2);
    sim.disk(member).fails = false;
    for (int other = 1; other <= kMembers; ++other) sim.let_go(member, other);
  }
}

/// All that run, as far as they belong to the group, have all that anybody ever had.
bool has_converged(RaftSim& sim) {
  for (int member = 1; member <= kMembers; ++member) {
    if (!sim.runs(member)) sim.start(member);
  }
  const int leader = sim.leader();
  if (leader == 0 || !sim.standing(leader).is_settled) return false;
  const auto members = sim.standing(leader).members;
  return std::all_of(members.begin(), members.end(), [&](const ports::Member& member) {
    return sim.committed(static_cast<int>(core::raw(member.node))) == sim.agreed();
  });
}

void check_seed(std::uint64_t seed, sim::Reached& /*reached*/) {
  RaftSim sim(seed, 1 + static_cast<int>(seed % 4), kMembers);
  std::set<int> gone;
  sim.lost_percent = sim.random().below(10);
  sim.doubled_percent = sim.random().below(10);
  sim.doubled_after_ms = sim.random().chance(50) ? 0 : 3'000;
  for (int round = 0; round < 80 && sim.breach().empty(); ++round) {
    mishap(sim, gone);
    for (std::uint64_t i = sim.random().below(6); i > 0; --i) {
      // Whoever believes to lead, an old leader too.
      for (int member = 1; member <= kMembers; ++member) {
        if (sim.runs(member) && sim.standing(member).is_leader) sim.propose(member);
      }
      sim.run_for(sim.random().below(60));
    }
    sim.run_for(sim.random().below(400));
  }
  heal(sim);
  const bool converged = sim.run_until([&] { return has_converged(sim); });
  ASSERT_EQ(sim.breach(), "");
  EXPECT_TRUE(converged) << sim.describe();
  for (const std::string& death : sim.deaths()) {
    EXPECT_NE(death.find("cannot write"), std::string::npos) << death;
  }
}

TEST(RaftSimTest, NothingAcknowledgedIsLostWhateverFails) {
  sim::Reached reached;
  sim::run_seeds(sim::chosen_seeds(100), reached, check_seed);
}

// Rule Q46, figure 8 of the Raft paper: an entry of an older term may be on most disks and still
// go. As all of these, it runs the very library that ships (Q16).
TEST(RaftSimTest, AnEntryOfAnOlderTermIsNotCountedByItself) {
  RaftSim sim(1, 3, 3);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.committed(1) == 0; }));
  sim.run_for(200);
  const int first = sim.leader();
  sim.isolate(first, true);
  sim.propose(first, 5'000'000);  // So long that nothing else fits into its message.
  sim.run_for(50);
  sim.crash(first);

  // The second one's first entry reaches nobody.
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0; }));
  const int second = sim.leader();
  sim.isolate(second, true);
  sim.run_for(50);
  sim.crash(second);

  // The first one leads again, and its entry comes to the third one before anything of this term.
  sim.isolate(first, false);
  sim.set_disk_ms(first, 5'000);
  sim.start(first);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() == first; }));
  sim.run_until([&] { return sim.committed(first) > 0; }, 200);
  sim.isolate(first, true);  // What is under way is lost, too.
  sim.crash(first);

  sim.isolate(second, false);
  sim.start(second);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0; }));
  sim.propose(sim.leader());
  EXPECT_TRUE(sim.run_until([&] { return sim.acknowledged() == 1; }));
  EXPECT_EQ(sim.breach(), "");
}

// What a voter that is alone has sent is on another's disk, and not on its own.
TEST(RaftSimTest, AVoterThatIsAloneNeverLeadsTwiceInOneTerm) {
  RaftSim sim(1, 1, 2);
  ASSERT_TRUE(sim.run_until([&] { return sim.standing(1).is_settled; }));
  sim.change(1, Change::add, 2);
  sim.propose(1);
  ASSERT_TRUE(sim.run_until([&] { return sim.committed(2) == 2; }));
  sim.set_disk_ms(1, 1'000'000'000);
  sim.propose(1);
  sim.run_for(100);
  sim.crash(1, 0);
  sim.set_disk_ms(1, 1);
  sim.start(1);
  ASSERT_TRUE(sim.run_until([&] { return sim.standing(1).is_settled; }));
  sim.propose(1);
  sim.propose(1);
  EXPECT_TRUE(sim.run_until([&] { return sim.committed(2) == 6; }));
  EXPECT_EQ(sim.breach(), "");
}

// An old leader has entries that nobody else has. The new one's first sign of life reaches it late,
// when the new one has as many.
TEST(RaftSimTest, WhatAnOldLeaderLeftIsNotCountedForTheNewOne) {
  RaftSim sim(1, 3, 3);
  ASSERT_TRUE(
      sim.run_until([&] { return sim.leader() != 0 && sim.standing(sim.leader()).is_settled; }));
  sim.run_for(200);
  const int old = sim.leader();
  const int others[] = {old % 3 + 1, (old + 1) % 3 + 1};
  for (const int other : others) {
    sim.hold(old, other);
    sim.hold(other, old);
  }
  for (int i = 0; i < 3; ++i) sim.propose(old);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.leader() != old; }));
  const int next = sim.leader();
  sim.cut(others[0], others[1], true);
  sim.run_for(20);
  sim.set_disk_ms(old, 1'000'000'000);  // Whatever it takes from now on is not written.
  sim.let_go(next, old);
  sim.let_go(old, next);
  EXPECT_FALSE(sim.run_until([&] { return sim.standing(next).is_settled; }, 250));
}

// Rule Q47.
TEST(RaftSimTest, AChangeOfMembersThatWasNeverAgreedOnIsTakenBack) {
  RaftSim sim(1, 3, 4);
  ASSERT_TRUE(
      sim.run_until([&] { return sim.leader() != 0 && sim.standing(sim.leader()).is_settled; }));
  sim.run_for(200);
  const int old = sim.leader();
  sim.isolate(old, true);
  sim.change(old, Change::add, 4);
  sim.run_for(20);
  ASSERT_EQ(sim.standing(old).members.size(), 4u);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.leader() != old; }));
  sim.propose(sim.leader());
  sim.isolate(old, false);
  ASSERT_TRUE(sim.run_until([&] { return sim.committed(old) == 2; }));
  EXPECT_EQ(sim.standing(old).members.size(), 3u);
  EXPECT_TRUE(sim.deaths().empty()) << sim.deaths().front();
  sim.crash(old);
  sim.start(old);
  EXPECT_EQ(sim.standing(old).members.size(), 3u);
}

// Rule Q31: it has forgotten what others count on. Whoever led when it was told so remembers.
TEST(RaftSimTest, AnOldCopyOfADirectoryTakesNoPart) {
  for (const bool leader_changes : {false, true}) {
    RaftSim sim(1, 5, 5);
    ASSERT_TRUE(
        sim.run_until([&] { return sim.leader() != 0 && sim.standing(sim.leader()).is_settled; }));
    sim.run_for(200);
    const int leader = sim.leader();
    const int other = leader % 5 + 1;
    const auto put_back = sim.disk(other).copy();
    sim.propose(leader);
    ASSERT_TRUE(sim.run_until([&] { return sim.committed(other) == 2; }));
    sim.run_for(200);
    sim.crash(other);
    if (leader_changes) {
      sim.isolate(leader, true);
      ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.leader() != leader; }));
      sim.isolate(leader, false);
    }
    put_back();
    sim.start(other);
    ASSERT_TRUE(sim.run_until([&] { return !sim.runs(other); })) << leader_changes;
    EXPECT_NE(sim.deaths().at(0).find("is an old copy"), std::string::npos) << sim.deaths().at(0);
  }
}

/// Two voters, of which one leads and all is agreed on.
void settle_two(RaftSim& sim) {
  ASSERT_TRUE(
      sim.run_until([&] { return sim.leader() != 0 && sim.standing(sim.leader()).is_settled; }));
  sim.run_for(200);
}

// The other one has the change on its disk, and the leader, which crashed, does not: the log of the
// one that may lead is shorter, and the other one may not.
TEST(RaftSimTest, TwoGoOnAfterACrashBeforeAVoteWasTaken) {
  RaftSim sim(1, 2, 2);
  settle_two(sim);
  const int leader = sim.leader();
  sim.set_disk_ms(leader, 1'000'000'000);
  sim.change(leader, Change::take_vote, 3 - leader);
  sim.run_for(100);
  sim.crash(leader, 0);
  sim.set_disk_ms(leader, 1);
  sim.start(leader);
  EXPECT_TRUE(sim.run_until([&] {
    return sim.leader() != 0 && sim.standing(sim.leader()).is_settled;
  })) << sim.describe();
}

// The leader has the change on its disk, and the other one, whose vote it needs by now, has never
// heard of it.
TEST(RaftSimTest, TwoGoOnAfterACrashBeforeAVoteWasGiven) {
  RaftSim sim(1, 1, 2);
  settle_two(sim);
  sim.change(1, Change::add, 2);
  sim.propose(1);
  ASSERT_TRUE(sim.run_until([&] { return sim.committed(2) == 2; }));
  sim.run_for(200);
  sim.cut(1, 2, true);
  sim.change(1, Change::give_vote, 2);
  sim.run_for(20);
  ASSERT_TRUE(sim.standing(1).members.at(1).is_voter);
  sim.crash(1, 9);
  sim.start(1);
  sim.cut(1, 2, false);
  EXPECT_TRUE(sim.run_until([&] {
    return sim.leader() != 0 && sim.standing(sim.leader()).is_settled;
  })) << sim.describe();
}

// By then a snapshot has taken the place of what the copy brings: it must not be taken for new.
TEST(RaftSimTest, AMessageThatComesAgainMuchLaterChangesNothing) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    RaftSim sim(seed, 1, 2);
    settle_two(sim);
    for (int i = 0; i < 10; ++i) sim.propose(1);
    sim.doubled_percent = 100;
    sim.doubled_after_ms = 10'000;
    sim.change(1, Change::add, 2);
    for (int round = 0; round < 60; ++round) {
      sim.propose(1);
      sim.run_for(100);
    }
    sim.run_for(10'000);
    EXPECT_EQ(sim.committed(2), 140u) << sim.describe();
    EXPECT_EQ(sim.breach(), "");
    EXPECT_TRUE(sim.deaths().empty()) << sim.deaths().front();
  }
}

TEST(RaftSimTest, ALeaderWhoseDiskHangsIsReplaced) {
  RaftSim sim(1, 3, 3);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0; }));
  sim.run_for(500);
  const int old = sim.leader();
  sim.set_disk_ms(old, 1'000'000'000);
  sim.propose(old);
  ASSERT_TRUE(sim.run_until([&] { return sim.leader() != 0 && sim.leader() != old; }));
  sim.propose(sim.leader());
  EXPECT_TRUE(sim.run_until([&] { return sim.acknowledged() == 1; }));
}

TEST(RaftSimTest, TheSameSeedGivesTheSameRun) {
  const auto run = [] {
    RaftSim sim(7, 3, 3);
    sim.run_until([&] { return sim.leader() != 0; });
    const int leader = sim.leader();
    for (int i = 0; i < 20; ++i) sim.propose(leader);
    sim.run_until([&] { return sim.acknowledged() == 20; });
    return std::pair(leader, sim.now_ms());
  };
  EXPECT_EQ(run(), run());
}

}  // namespace
}  // namespace adapters
