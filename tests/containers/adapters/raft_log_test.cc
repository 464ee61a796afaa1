#include "containers/adapters/raft/raft_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/containers/support/raft_group.h"

namespace adapters {
namespace {

using core::Errc;
using core::NodeId;
using tests::RaftGroup;
using Payloads = std::vector<std::string>;

TEST(RaftLogTest, AMemberThatJoinsGetsTheLogAndThenAVote) {
  RaftGroup group;
  group.append("a");
  group.join(2);
  ports::Standing standing = group.at(1).standing();
  ASSERT_EQ(standing.members.size(), 2u);
  EXPECT_EQ(standing.members[1], (ports::Member{NodeId{2}, "member2:1", false}));
  EXPECT_EQ(group.log_of(2), Payloads{"a"});

  group.give_vote(2);
  EXPECT_TRUE(group.at(1).standing().members[1].is_voter);
  group.append("b");
  EXPECT_EQ(group.log_of(2), (Payloads{"a", "b"}));
}

TEST(RaftLogTest, WhatIsSoAlreadySucceeds) {
  RaftGroup group;
  group.grow(2);
  EXPECT_TRUE(group.run(group.at(group.leader()).add(NodeId{2}, "member2:1")));
  EXPECT_TRUE(group.run(group.at(group.leader()).set_vote(NodeId{2}, true)));
  EXPECT_TRUE(group.run(group.at(group.leader()).remove(NodeId{7})));
  EXPECT_EQ(group.at(group.leader()).standing().members.size(), 2u);
}

TEST(RaftLogTest, TheLastVoterStays) {
  RaftGroup group;
  ASSERT_EQ(group.leader(), 1);
  EXPECT_EQ(group.run(group.at(1).remove(NodeId{1})).error().code, Errc::conflict);
  EXPECT_EQ(group.run(group.at(1).set_vote(NodeId{1}, false)).error().code, Errc::conflict);
}

TEST(RaftLogTest, EveryMemberTakesEntriesAndHasThemWhenItAnswers) {
  RaftGroup group;
  group.grow(3);
  for (int member = 1; member <= 3; ++member) {
    const auto index = group.append_at(member, "from " + std::to_string(member));
    ASSERT_TRUE(index) << index.error().context;
    const auto read = group.run(group.at(member).read(core::Index{core::raw(*index) - 1}, 1));
    ASSERT_TRUE(read);
    ASSERT_EQ(read->size(), 1u);
    EXPECT_EQ(read->front().payload, "from " + std::to_string(member));
  }
  for (int member = 1; member <= 3; ++member) {
    EXPECT_EQ(group.log_of(member), (Payloads{"from 1", "from 2", "from 3"}));
  }
}

TEST(RaftLogTest, AnotherMemberLeadsOnWithAllThatWasAcknowledged) {
  RaftGroup group;
  group.grow(3);
  group.append("a");
  const int first = group.leader();
  group.stop(first);
  const int second = group.leader();
  EXPECT_NE(second, first);
  group.append("b");
  group.start(first);
  EXPECT_EQ(group.log_of(first), (Payloads{"a", "b"}));
}

// What a leader without a majority was asked never looks done, and goes when it is back.
TEST(RaftLogTest, ACutLeaderAcknowledgesNothing) {
  RaftGroup group;
  group.grow(3);
  group.append("a");
  const int old = group.leader();
  group.net().set_isolated(NodeId{static_cast<std::uint32_t>(old)}, true);
  const auto lost = group.append_at(old, "lost");
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code, Errc::unknown);
  const int next = group.leader(old);
  ASSERT_TRUE(group.append_at(next, "b"));
  group.net().set_isolated(NodeId{static_cast<std::uint32_t>(old)}, false);
  ASSERT_TRUE(group.wait_for(
      [&] { return group.at(old).standing().committed == group.at(next).standing().committed; }));
  for (int member = 1; member <= 3; ++member) EXPECT_EQ(group.log_of(member), (Payloads{"a", "b"}));
}

TEST(RaftLogTest, WithoutALeaderNothingHappens) {
  RaftGroup group;
  group.grow(2);
  group.stop(group.leader());
  const int left = group.runs(1) ? 1 : 2;
  ASSERT_TRUE(group.wait_for([&] { return !group.at(left).standing().leader; }));
  EXPECT_EQ(group.append_at(left, "x").error().code, Errc::unavailable);
}

TEST(RaftLogTest, AMemberThatLagsFarGetsASnapshot) {
  RaftGroup group([](RaftOptions& options) {
    options.snapshot_entries = 20;
    options.kept_entries = 2;
  });
  group.grow(3);
  group.append("first");
  const int away = group.leader() == 3 ? 2 : 3;
  group.stop(away);
  Payloads all{"first"};
  for (int i = 0; i < 200; ++i) {
    all.push_back(std::to_string(i));
    group.append(all.back());
  }
  group.start(away);
  EXPECT_EQ(group.log_of(away), all);
  group.stop(away);
  group.start(away);
  EXPECT_EQ(group.log_of(away), all);
}

TEST(RaftLogTest, ASnapshotOfTheLogComesAlong) {
  RaftGroup group([](RaftOptions& options) {
    options.snapshot_entries = 10;
    options.kept_entries = 2;
  });
  for (int i = 0; i < 30; ++i) group.append(std::string(100, 'x'));
  const ports::LogSnapshot snapshot{core::Index{25}, 7, {"state", std::string(3'000'000, 's')}};
  ASSERT_TRUE(group.run(group.at(1).store_snapshot(snapshot)));
  ASSERT_TRUE(group.run(group.at(1).truncate(core::Index{25})));
  for (int i = 0; i < 100; ++i) group.append(std::string(100'000, 'y'));
  group.join(2);
  EXPECT_EQ(group.log_of(2).size(), 105u);
  EXPECT_EQ(group.run(group.at(2).load_snapshot()), snapshot);
  EXPECT_EQ(group.run(group.at(2).read(core::Index{0}, 1)).error().code, Errc::not_found);
}

TEST(RaftLogTest, FewLargeEntriesAreTrimmedFromMemoryAndDisk) {
  constexpr std::size_t kEntryBytes = 1 << 20;
  constexpr std::uint64_t kEntries = 64;
  RaftGroup group;
  core::Random random(1);
  for (std::uint64_t index = 1; index <= kEntries; ++index) {
    std::string entry(kEntryBytes, '\0');
    for (char& byte : entry) byte = static_cast<char>(random.next());  // Snapshots are compressed.
    group.append(entry);
    const ports::LogSnapshot snapshot{core::Index{index}, 7, {"state"}};
    ASSERT_TRUE(group.run(group.at(1).store_snapshot(snapshot)));
  }
  EXPECT_TRUE(group.run(group.at(1).read(core::Index{kEntries - 2}, 1)));
  EXPECT_EQ(group.run(group.at(1).read(core::Index{kEntries - 3}, 1)).error().code,
            Errc::not_found);
  group.stop(1);
  std::uintmax_t on_disk = 0;
  for (const auto& file : std::filesystem::directory_iterator(group.options(1).directory)) {
    if (file.is_regular_file()) on_disk += file.file_size();
  }
  EXPECT_LT(on_disk, group.options(1).reserve_bytes + 32 * kEntryBytes);

  group.start(1);
  group.append("last");
  group.join(2);
  EXPECT_EQ(group.log_of(2), Payloads{"last"});
}

TEST(RaftLogTest, ARemovedMemberIsNoLongerNeeded) {
  RaftGroup group;
  group.grow(3);
  const int leader = group.leader();
  const int removed = leader == 3 ? 2 : 3;
  ASSERT_TRUE(group.run(group.at(leader).remove(NodeId{static_cast<std::uint32_t>(removed)})));
  group.stop(removed);
  group.append("a");
  EXPECT_EQ(group.at(leader).standing().members.size(), 2u);
}

TEST(RaftLogTest, ALeaderThatShallGoLeavesThatToTheNextOne) {
  RaftGroup group;
  group.grow(2);
  const int old = group.leader();
  const NodeId id{static_cast<std::uint32_t>(old)};
  EXPECT_EQ(group.run(group.at(old).remove(id)).error().code, Errc::unavailable);
  const int next = group.leader(old);
  ASSERT_TRUE(group.run(group.at(next).remove(id)));
  group.stop(old);
  EXPECT_TRUE(group.append_at(next, "a"));
}

TEST(RaftLogTest, TheListenerHearsOfEachLeader) {
  RaftGroup group;
  group.grow(3);
  const int old = group.leader();
  const int other = old == 1 ? 2 : 1;
  std::optional<NodeId> heard;
  group.at(other).on_change([&] { heard = group.at(other).standing().leader; });
  group.stop(old);
  EXPECT_TRUE(group.wait_for([&] { return heard && core::raw(*heard) != std::uint64_t(old); }));
}

}  // namespace
}  // namespace adapters
