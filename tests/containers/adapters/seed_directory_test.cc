#include "containers/adapters/drives/seed_directory.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string>;

class SeedDirectoryTest : public testing::Test {
 protected:
  SeedDirectoryTest() { fs::create_directory(parent); }

  /// Begins a seeding and fills it with two files that contain `token`.
  std::string stage(const std::string& token) {
    const std::string data = begin_seeding(directory, token).value().value();
    for (const char* name : {"/a", "/b"}) std::ofstream(data + name) << token;
    fs::permissions(data, fs::perms(0750));
    return data;
  }

  void create_empty(unsigned mode) {
    fs::create_directory(directory);
    fs::permissions(directory, fs::perms(mode));
  }

  std::string content(const std::string& name) {
    return read_file(directory + "/" + name).value().value_or("missing");
  }

  void expect_seeded_by(const std::string& token) {
    EXPECT_EQ(content("a"), token);
    EXPECT_EQ(content("b"), token);
    EXPECT_EQ(fs::status(directory).permissions(), fs::perms(0750));
    EXPECT_EQ(list_directory(parent).value(), Names{"data"});
  }

  tests::Scratch scratch;
  const std::string parent = scratch.path("drive");
  const std::string directory = parent + "/data";
};

TEST_F(SeedDirectoryTest, ANewDirectoryAppearsOnlyAtTheCommit) {
  stage("one");
  EXPECT_FALSE(fs::exists(directory));
  ASSERT_TRUE(commit_seeding(directory, "one"));
  expect_seeded_by("one");
  EXPECT_EQ(begin_seeding(directory, "two").value(), std::nullopt);
}

TEST_F(SeedDirectoryTest, AnEmptyDirectoryThatAReaderHasOpenIsFilledAndNotReplaced) {
  create_empty(0755);
  const File reader = File::open(directory, 0);
  stage("one");
  ASSERT_TRUE(commit_seeding(directory, "one"));
  expect_seeded_by("one");
  struct stat status {};
  EXPECT_EQ(::fstatat(reader.fd(), "a", &status, 0), 0);
}

TEST_F(SeedDirectoryTest, AnEmptyDirectoryThatAnOperatorHasPreparedIsLeftAlone) {
  create_empty(0770);
  EXPECT_EQ(begin_seeding(directory, "one").value(), std::nullopt);
}

TEST_F(SeedDirectoryTest, ALateCommitChangesNothingThatTheNextOwnerHasWritten) {
  stage("paused");
  stage("next");
  ASSERT_TRUE(commit_seeding(directory, "next"));
  fs::remove(directory + "/a");
  ASSERT_TRUE(commit_seeding(directory, "paused"));
  EXPECT_EQ(list_directory(directory).value(), Names{"b"});
  EXPECT_EQ(content("b"), "next");
}

TEST_F(SeedDirectoryTest, ACommitChangesNothingInADirectoryThatWasWrittenToMeanwhile) {
  stage("one");
  create_empty(0755);
  std::ofstream(directory + "/user") << "data";
  ASSERT_TRUE(commit_seeding(directory, "one"));
  EXPECT_EQ(list_directory(directory).value(), Names{"user"});
  EXPECT_EQ(list_directory(parent).value(), Names{"data"});
}

TEST_F(SeedDirectoryTest, ACrashWhileTheFilesAreMovedIsCompletedByTheNextStart) {
  create_empty(0755);
  const fs::path own = fs::path(stage("crashed")).parent_path();
  const fs::path ready = own.parent_path() / "ready";
  fs::rename(own, ready);
  fs::rename(ready / "data/a", directory + "/a");
  EXPECT_EQ(begin_seeding(directory, "next").value(), std::nullopt);
  expect_seeded_by("crashed");
}

TEST_F(SeedDirectoryTest, AnAbortedSeedingLeavesNothing) {
  stage("one");
  ASSERT_TRUE(abort_seeding(directory, "one"));
  EXPECT_TRUE(fs::is_empty(parent));
}

TEST_F(SeedDirectoryTest, ASymbolicLinkInPlaceOfTheWorkDirectoryIsNotFollowed) {
  const fs::path work = fs::path(stage("one")).parent_path().parent_path();
  fs::rename(work, scratch.path("outside"));
  fs::create_directory_symlink(scratch.path("outside"), work);
  EXPECT_EQ(begin_seeding(directory, "two").error().code, core::Errc::invalid);
  EXPECT_FALSE(commit_seeding(directory, "one"));
  EXPECT_FALSE(abort_seeding(directory, "one"));
  EXPECT_TRUE(fs::exists(scratch.path("outside/one/data/a")));
}

}  // namespace
}  // namespace adapters
