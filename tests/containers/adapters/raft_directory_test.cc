#include "containers/adapters/raft/raft_directory.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "containers/adapters/raft/kept_log.h"
#include "tests/containers/support/raft_group.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;
using core::Errc;
using core::NodeId;
using tests::RaftGroup;
using tests::Scratch;
using Names = std::vector<std::string>;

Errc open_error(const RaftOptions& options) {
  tests::RealPlace place;
  AsioTimers timers;
  core::Random random(1);
  sim::PeerNet net(timers, random);
  sim::SimPeers peers(net, options.self, place.executor());
  const auto opened = RaftLog::open(place.executor(), peers, timers, options);
  CHECK(!opened);
  return opened.error().code;
}

TEST(RaftDirectoryTest, ADirectoryOfSomebodyElseIsRefused) {
  RaftGroup group;
  group.append("a");
  EXPECT_EQ(open_error(group.options(1)), Errc::conflict);  // In use.
  group.stop(1);
  RaftOptions options = group.options(1);
  options.self = NodeId{2};
  EXPECT_EQ(open_error(options), Errc::conflict);
  options = group.options(1);
  options.cluster.high += 1;
  EXPECT_EQ(open_error(options), Errc::conflict);
}

// Rule Q31: who forgot what it promised must not vote again.
TEST(RaftDirectoryTest, ADirectoryIsMadeOnceAndNeverByOpening) {
  RaftGroup group;
  EXPECT_EQ(RaftLog::bootstrap(group.options(1), "x:1").error().code, Errc::conflict);
  EXPECT_EQ(RaftLog::prepare_to_join(group.options(1)).error().code, Errc::conflict);
  EXPECT_EQ(open_error(group.options(2)), Errc::not_found);
  EXPECT_FALSE(fs::exists(group.options(2).directory));
}

// Rule Q31.
TEST(RaftDirectoryTest, ARetiredDirectoryIsNotUsedAgainButCanBeRead) {
  RaftGroup group;
  group.append("a");
  group.stop(1);
  ASSERT_TRUE(retire_raft_directory(group.options(1).directory, "it is an old copy"));
  EXPECT_EQ(open_error(group.options(1)), Errc::conflict);
  EXPECT_EQ(read_kept_log(group.options(1))->entries.size(), 1u);
}

std::string file_of(const std::string& directory, const std::string& beginning) {
  const auto names = list_directory(directory);
  for (const std::string& name : *names) {
    if (name.starts_with(beginning)) return directory + "/" + name;
  }
  return "";
}

// The library would move it away, and what was promised with it.
TEST(RaftDirectoryTest, ADamagedEntryIsNeverSkipped) {
  RaftGroup group;
  group.append(std::string(1000, 'x'));
  group.append("b");
  group.stop(1);
  const std::string segment = file_of(group.options(1).directory, "0000000000000002-");
  ASSERT_NE(segment, "");
  tests::flip_byte(segment, 300);
  EXPECT_EQ(open_error(group.options(1)), Errc::corrupt);
}

// The library has no checksum for a snapshot's content, and falls back to an older snapshot.
TEST(RaftDirectoryTest, ADamagedSnapshotIsNeverSkipped) {
  RaftGroup group([](RaftOptions& options) { options.snapshot_entries = 5; });
  for (int i = 0; i < 40; ++i) group.append(std::to_string(i));
  group.stop(1);
  const std::string directory = group.options(1).directory;
  const std::uint64_t newest = *newest_snapshot_index(directory);
  const auto names = list_directory(directory);
  ASSERT_EQ(std::ranges::count_if(*names, [](const auto& n) { return n.ends_with(".meta"); }), 2);
  const auto name = std::ranges::find_if(*names, [&](const std::string& one) {
    return one.starts_with("snapshot-") && !one.ends_with(".meta") &&
           one.find("-" + std::to_string(newest) + "-", 10) != std::string::npos;
  });
  ASSERT_NE(name, names->end());
  tests::flip_byte(directory + "/" + *name, 40);
  EXPECT_EQ(open_error(group.options(1)), Errc::corrupt);
}

// The library would retry the write for ever. The file size limit makes it fail with EFBIG.
TEST(RaftDirectoryTest, AFailedWriteEndsTheMember) {
  const auto run = [] {
    RaftGroup group([](RaftOptions& options) { options.on_fatal = nullptr; });
    group.append(std::string(100'000, 'x'));
    std::signal(SIGXFSZ, SIG_IGN);
    const rlimit limit{50'000, 50'000};
    CHECK(::setrlimit(RLIMIT_FSIZE, &limit) == 0);
    (void)group.append_at(1, "b");
  };
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_DEATH(run(), "cannot write to the Raft log in .*I/O error");
}

/// What a crash leaves: the entries in an open segment, and zeros after them.
void reopen_segment(const std::string& directory, const std::string& torn) {
  const std::string segment = file_of(directory, "0000000000000002-");
  ASSERT_NE(segment, "");
  std::string bytes = tests::read_file(segment) + torn;
  bytes.resize(std::size_t{1} << 20);
  tests::write_file(directory + "/open-7", bytes);
  fs::remove(segment);
}

TEST(RaftDirectoryTest, AnEntryThatWasNotWrittenToItsEndIsIgnored) {
  RaftGroup group;
  group.append("a");
  group.stop(1);
  const std::string directory = group.options(1).directory;
  const std::string whole = tests::read_file(file_of(directory, "0000000000000002-"));
  reopen_segment(directory, whole.substr(8, 40));  // The beginning of another batch.
  group.start(1);
  group.append("b");
  EXPECT_EQ(group.log_of(1), (std::vector<std::string>{"a", "b"}));
}

// ---- what a crash leaves half done -----------------------------------------------------------

class LogChangeTest : public testing::Test {
 protected:
  void make(const Names& names) {
    for (const std::string& name : names) tests::write_file(scratch_.path(name), "x");
  }
  Names finish() {
    EXPECT_TRUE(LogChange(scratch_.path()).finish_after_crash());
    return *list_directory(scratch_.path());
  }
  Scratch scratch_;
  LogChange change_{scratch_.path()};
};

const std::string k1To9 = "0000000000000001-0000000000000009";
const std::string k10To14 = "0000000000000010-0000000000000014";
const std::string k10To20 = "0000000000000010-0000000000000020";
const std::string k21To30 = "0000000000000021-0000000000000030";

TEST_F(LogChangeTest, ATruncationThatHadNotBegunIsForgotten) {
  make({k1To9, k10To20, k21To30});
  ASSERT_TRUE(change_.begin_truncation(15));
  EXPECT_EQ(finish(), (Names{k1To9, k10To20, k21To30}));
}

TEST_F(LogChangeTest, ATruncationThatHadBegunIsFinished) {
  make({k1To9, k10To14, k10To20, k21To30});
  ASSERT_TRUE(change_.begin_truncation(15));
  EXPECT_EQ(finish(), (Names{k1To9, k10To14}));
  make({k21To30});
  ASSERT_TRUE(change_.begin_truncation(15));
  EXPECT_EQ(finish(), (Names{k1To9, k10To14}));
}

TEST_F(LogChangeTest, EntriesThatFollowATruncationStay) {
  make({k1To9, k10To14, "open-3"});
  ASSERT_TRUE(change_.begin_truncation(15));
  EXPECT_EQ(finish(), (Names{k1To9, k10To14, "open-3"}));
}

TEST_F(LogChangeTest, ATruncationThatWasNotDoneIsNoticed) {
  make({k1To9, k10To20});
  ASSERT_TRUE(change_.begin_truncation(15));
  EXPECT_EQ(change_.end().error().code, Errc::corrupt);
  fs::remove(scratch_.path(k10To20));
  EXPECT_TRUE(change_.end());
  EXPECT_EQ(finish(), Names{k1To9});
}

TEST_F(LogChangeTest, ASnapshotThatIsStoredReplacesAllEntries) {
  make({k1To9, k10To20, "snapshot-3-15-99"});
  ASSERT_TRUE(change_.begin_installation(15));
  EXPECT_EQ(finish(), (Names{k1To9, k10To20, "snapshot-3-15-99"}));
  make({"snapshot-3-15-99.meta"});
  ASSERT_TRUE(change_.begin_installation(15));
  EXPECT_EQ(finish(), (Names{"snapshot-3-15-99", "snapshot-3-15-99.meta"}));
}

// ---- space -----------------------------------------------------------------------------------

TEST(DiskReserveTest, TheReserveIsGivenUpToStartAndThenOnlyWhatFreesSpaceIsTaken) {
  const Scratch scratch;
  RaftOptions options;
  options.directory = scratch.path();
  options.reserve_bytes = 1 << 20;
  EXPECT_TRUE(DiskReserve(options).is_whole());
  EXPECT_EQ(fs::file_size(scratch.path("reserve")), options.reserve_bytes);

  RaftOptions greedy = options;
  greedy.segment_bytes = std::size_t{1} << 60;  // No disk has that.
  DiskReserve full(greedy);
  full.release_if_needed();
  EXPECT_FALSE(fs::exists(scratch.path("reserve")));
  EXPECT_FALSE(full.is_whole());
  EXPECT_TRUE(DiskReserve(options).is_whole());
}

}  // namespace
}  // namespace adapters
