#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <string>

#include "streams/adapters/files/file_wal_store.h"
#include "streams/adapters/files/wal_segment.h"
#include "tests/streams/adapters/wal_twins.h"

// What is missing, unreadable or half made in a directory of local logs is never taken for a log
// that is shorter, empty or not there.

namespace adapters {
namespace {
namespace file_wal_loss_test {

using core::Errc;
namespace fs = std::filesystem;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};

class FileWalLossTest : public testing::Test {
 protected:
  std::unique_ptr<ports::Wal> write(const std::vector<std::string>& payloads) {
    auto wal = user_.create(kLife);
    for (const std::string& payload : payloads) EXPECT_TRUE(user_.append(*wal, payload));
    return wal;
  }
  std::string segment(std::uint64_t number) { return twin_.segment(kLife, number); }
  std::string front() { return twin_.folder(kLife) + "/front"; }
  std::string content() {
    twin_.reopen();
    return user_.content(kLife);
  }
  void expect_corrupt(const std::string& named) {
    twin_.reopen();
    ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
    const auto replayed = user_.replay(kLife);
    ASSERT_FALSE(replayed) << named;
    EXPECT_EQ(replayed.error().code, Errc::corrupt);
    EXPECT_NE(replayed.error().context.find(named), std::string::npos) << replayed.error().context;
  }

  tests::FileWalTwin twin_;
  tests::WalUser user_{twin_};
};

const std::vector<std::string> kThreeSegments = {std::string(40'000, 'a'), std::string(40'000, 'b'),
                                                 std::string(40'000, 'c')};

TEST_F(FileWalLossTest, ASegmentThatReadsAsZerosIsNotTakenForOneThatWasNeverWritten) {
  write(kThreeSegments);
  for (std::uint64_t number = 0; number < 3; ++number) {
    const std::string whole = tests::read_file(segment(number));
    tests::write_file(segment(number), std::string(whole.size(), '\0'));
    expect_corrupt(segment(number));
    tests::write_file(segment(number), whole);
  }
}

TEST_F(FileWalLossTest, ALastSegmentThatLostItsHeaderAndItsEndIsNotShorter) {
  write(kThreeSegments);
  std::string file = tests::read_file(segment(2));
  file.replace(0, kWalBlock, std::string(kWalBlock, '\0'));
  tests::write_file(segment(2), file.substr(0, 3 * kWalBlock));
  expect_corrupt(segment(2));
}

TEST_F(FileWalLossTest, AFileThatShrinksWhileItIsReadHasNoEndThere) {
  twin_.segment_bytes = 16 << 20;
  twin_.reopen();
  write(std::vector<std::string>(8, std::string(700'000, 'x')));
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  ASSERT_EQ(user_.run(twin_.store().replay(kLife, 0, 1))->size(), 1u);
  fs::resize_file(segment(0), kWalBlock + 5 * record_size(700'000));
  const auto replayed = user_.replay(kLife, 1);
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.error().code, Errc::corrupt);
  EXPECT_NE(replayed.error().context.find(segment(0)), std::string::npos);
}

TEST_F(FileWalLossTest, ASegmentThatCannotBeReadIsNamed) {
  write(kThreeSegments);
  fs::remove(segment(1));
  fs::create_directory(segment(1));  // It opens, and each read fails.
  expect_corrupt(segment(1));
}

TEST_F(FileWalLossTest, WhatCannotBeLookedAtIsNotTakenForAbsent) {
  write({"aaa"});
  twin_.reopen();
  const std::string folder = twin_.folder(kLife);
  fs::rename(folder, folder + "x");
  fs::create_symlink(folder, folder);  // To itself: to look at it fails.
  EXPECT_EQ(user_.run(twin_.store().origin(kLife)).error().code, Errc::unavailable);
  EXPECT_EQ(user_.run(twin_.store().take_over(kLife)).error().code, Errc::unavailable);
  EXPECT_EQ(user_.run(twin_.store().remove(kLife)).error().code, Errc::unavailable);
  const auto created = user_.try_create(kLife);
  EXPECT_EQ(created.error().code, Errc::unavailable);
  EXPECT_NE(created.error().context.find(folder), std::string::npos);

  const std::string node = fs::path(folder).parent_path();
  fs::rename(node, node + "x");
  tests::write_file(node, "");
  EXPECT_FALSE(user_.run(twin_.store().lives(kLife.node)));
}

TEST_F(FileWalLossTest, TheFrontIsThereTwiceAndIsMissed) {
  write({"aaa"});
  const std::string whole = tests::read_file(front());
  for (std::size_t at = 0; at < whole.size(); at += 13) {
    tests::flip_byte(front(), at);
    ASSERT_EQ(content(), "0:aaa") << at;
    tests::flip_byte(front(), at);
  }
  tests::flip_byte(front(), 20);
  tests::flip_byte(front(), kWalBlock + 20);
  expect_corrupt(front());
  fs::remove(front());
  expect_corrupt(front());
}

TEST_F(FileWalLossTest, ACrashBetweenTheTwoCopiesOfTheFrontChangesNothing) {
  {
    const auto wal = write(kThreeSegments);
    ASSERT_TRUE(user_.run(wal->trim(1)));
  }
  std::string torn = tests::read_file(front());
  ASSERT_EQ(torn.size(), 2 * kWalBlock);
  torn.replace(kWalBlock, kWalBlock, std::string(kWalBlock, '\0'));
  tests::write_file(front(), torn);
  EXPECT_EQ(content().substr(0, 3), "1:b");
}

TEST_F(FileWalLossTest, RecordsThatAreGoneBehindATrimmedFrontAreMissed) {
  {
    const auto wal = write(std::vector<std::string>(12, std::string(10'000, 'x')));
    ASSERT_TRUE(user_.run(wal->trim(5)));
  }
  ASSERT_TRUE(fs::exists(segment(1)));
  const std::string whole = tests::read_file(segment(1));
  std::string file = whole;
  file.replace(kWalBlock, 2 * record_size(10'000), std::string(2 * record_size(10'000), '\0'));
  ASSERT_FALSE(fs::exists(segment(0)));
  tests::write_file(segment(1), file);
  expect_corrupt(segment(1));
}

TEST_F(FileWalLossTest, ATrimWritesOverTheFrontAndNeedsNoSpace) {
  const auto wal = write(kThreeSegments);
  struct stat before {};
  struct stat after {};
  ASSERT_EQ(::stat(front().c_str(), &before), 0);
  ASSERT_TRUE(user_.run(wal->trim(2)));
  ASSERT_EQ(::stat(front().c_str(), &after), 0);
  EXPECT_EQ(before.st_ino, after.st_ino);
  EXPECT_EQ(before.st_size, after.st_size);
  EXPECT_FALSE(fs::exists(segment(1)));
}

TEST_F(FileWalLossTest, WhatACrashLeftOfAMakingOrARemovalIsSweptAway) {
  write({"aaa"});
  const std::string folder = twin_.folder(kLife);
  for (const char* left : {".making", ".removing"}) fs::copy(folder, folder + left);
  EXPECT_EQ(content(), "0:aaa");
  EXPECT_EQ(*user_.run(twin_.store().lives(kLife.node)), (std::vector{kLife}));
  for (const char* left : {".making", ".removing"}) EXPECT_FALSE(fs::exists(folder + left)) << left;
}

TEST_F(FileWalLossTest, ACreationThatDoesNotFitLeavesNothingAndMayBeRepeated) {
  twin_.segment_bytes = std::uint64_t{1} << 60;
  twin_.reopen();
  EXPECT_FALSE(user_.try_create(kLife));
  EXPECT_TRUE(user_.run(twin_.store().lives(kLife.node))->empty());
  EXPECT_TRUE(fs::is_empty(fs::path(twin_.folder(kLife)).parent_path()));
  twin_.segment_bytes = 64 << 10;
  twin_.reopen();
  write({"aaa"});
  EXPECT_EQ(content(), "0:aaa");
}

TEST(FileWalPlaceTest, TheRootOfAFileSystemIsAnEmptyDirectory) {
  const tests::Scratch scratch;
  const std::string root = scratch.path("wal");
  fs::create_directories(root + "/lost+found");
  tests::RealPlace here;
  const auto logs = std::move(*FileWalStore::open(root, core::Random(1)));
  EXPECT_TRUE(here.run(logs->claim(tests::kCluster, core::StoreId{1, 2}, true)));
}

}  // namespace file_wal_loss_test
}  // namespace
}  // namespace adapters
