#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "containers/adapters/raft/kept_log.h"
#include "tests/containers/support/raft_group.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using tests::RaftGroup;

std::vector<std::string> payloads_of(const std::vector<ports::LogEntry>& entries) {
  std::vector<std::string> payloads;
  for (const ports::LogEntry& entry : entries) payloads.push_back(entry.payload);
  return payloads;
}

// Rule Q48.
TEST(KeptLogTest, AMembersLogIsReadWhileNobodyRuns) {
  RaftGroup group([](RaftOptions& options) {
    options.snapshot_entries = 10;
    options.kept_entries = 2;
  });
  group.grow(2);
  std::vector<std::string> all;
  for (int i = 0; i < 50; ++i) {
    all.push_back(std::to_string(i));
    group.append(all.back());
  }
  group.catch_up(2);
  EXPECT_EQ(read_kept_log(group.options(2)).error().code, Errc::conflict);  // It runs.
  group.stop(1);
  group.stop(2);
  const auto kept = read_kept_log(group.options(2));
  ASSERT_TRUE(kept) << kept.error().context;
  EXPECT_EQ(payloads_of(kept->entries), all);
  EXPECT_FALSE(kept->snapshot);
  EXPECT_GT(kept->term, 0u);
  // And left as it was.
  group.start(1);
  group.start(2);
  group.append("more");
  EXPECT_EQ(group.log_of(2).size(), 51u);
}

TEST(KeptLogTest, ANewGroupGoesOnBehindASnapshot) {
  const tests::Scratch scratch;
  const ports::LogSnapshot snapshot{Index{1'000'000}, 7, {"head", std::string(3'000'000, 's')}};
  {
    RaftOptions first;
    first.directory = scratch.path("1");
    first.cluster = {1, 2};
    first.self = core::NodeId{1};
    const auto begun = begin_group(first, "member1:1", snapshot);
    ASSERT_TRUE(begun) << begun.error().context;
    EXPECT_EQ(begin_group(first, "member1:1", snapshot).error().code, Errc::conflict);
  }
  RaftGroup group([](RaftOptions&) {}, scratch.path());
  EXPECT_EQ(group.leader(), 1);
  EXPECT_EQ(group.run(group.at(1).load_snapshot()), snapshot);
  EXPECT_EQ(group.append_at(1, "next"), Index{1'000'001});
  group.stop(1);
  group.start(1);
  EXPECT_EQ(group.append_at(group.leader(), "after a start"), Index{1'000'002});

  group.join(2);
  group.catch_up(2);
  EXPECT_EQ(group.run(group.at(2).load_snapshot()), snapshot);
  const auto read = group.run(group.at(2).read(Index{1'000'000}, 10));
  ASSERT_TRUE(read);
  EXPECT_EQ(payloads_of(*read), (std::vector<std::string>{"next", "after a start"}));
}

}  // namespace
}  // namespace adapters
