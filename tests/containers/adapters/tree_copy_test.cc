#include "containers/adapters/drives/tree_copy.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "base/adapters/files/whole_file.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

/// The mode, time, number of names and content of each entry, by its relative path.
std::map<std::string, std::string> describe_tree(const std::string& root) {
  std::map<std::string, std::string> entries;
  for (const fs::path& path : fs::recursive_directory_iterator(root)) {
    struct stat status {};
    EXPECT_EQ(::lstat(path.c_str(), &status), 0);
    const std::string content = S_ISREG(status.st_mode)   ? *read_file(path).value()
                                : S_ISLNK(status.st_mode) ? fs::read_symlink(path).string()
                                                          : "";
    entries[path.lexically_relative(root)] =
        fmt::format("{:o} {}.{} {} {}", status.st_mode, status.st_mtim.tv_sec,
                    status.st_mtim.tv_nsec, status.st_nlink, content);
  }
  return entries;
}

class TreeCopyTest : public testing::Test {
 protected:
  TreeCopyTest() {
    fs::create_directory(target);
    for (int i = 0; i < 900; ++i) {
      const std::string folder = i < 600 ? fmt::format("deep/er/{}", i / 20) : "wide";
      fs::create_directories(source + "/" + folder);
      std::ofstream(fmt::format("{}/{}/-{} x\n", source, folder, i)) << i;
    }
  }

  tests::Scratch scratch;
  const std::string source = scratch.path("source");
  const std::string target = scratch.path("target");
};

TEST_F(TreeCopyTest, ALargeTreeKeepsItsLinksModesAndTimes) {
  std::ofstream(source + "/deep/er/0/first") << "linked";
  fs::create_hard_link(source + "/deep/er/0/first", source + "/wide/second");
  fs::create_directory(source + "/deep/empty");
  fs::create_directory_symlink("er", source + "/deep/to-folder");
  fs::create_symlink("nowhere", source + "/wide/dangling");
  ASSERT_EQ(::mkfifo((source + "/deep/er/1/fifo").c_str(), 0640), 0);
  fs::permissions(source + "/deep", fs::perms(02751));
  fs::permissions(source, fs::perms(0750));

  ASSERT_TRUE(copy_tree(source, target));
  EXPECT_EQ(describe_tree(target), describe_tree(source));
  EXPECT_EQ(fs::status(target).permissions(), fs::perms(0750));
  EXPECT_TRUE(sync_tree(target));
}

TEST_F(TreeCopyTest, TheFailureOfOneBatchFailsTheCopy) {
  std::ofstream(source + "/taken") << "a file";
  fs::create_directory(target + "/taken");
  const auto copied = copy_tree(source, target);
  ASSERT_FALSE(copied);
  EXPECT_NE(copied.error().context.find("taken"), std::string::npos);
}

}  // namespace
}  // namespace adapters
