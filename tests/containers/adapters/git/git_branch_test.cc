#include "containers/adapters/git/git_branch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "containers/adapters/git/text_patch.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/support/git_repository.h"

namespace adapters {
namespace {

using testing::HasSubstr;

class GitBranchTest : public testing::Test {
 protected:
  GitBranchTest() { tests::make_git_repository(branch_.url); }

  std::string add(const std::string& parent, core::FileTree files) {
    const ports::NewGitCommit commit{.parent = parent,
                                     .files = std::move(files),
                                     .message = "changed\n",
                                     .author = "cluster shop",
                                     .at_ms = 1'767'225'600'000};
    const auto id = add_to_branch(cache_, branch_, commit);
    EXPECT_TRUE(id) << id.error().context;
    return id.value_or("");
  }
  auto read(const std::string& commit = "") {
    return read_branch(cache_, branch_, {.path = {}, .commit = commit});
  }

  tests::Scratch scratch_;
  const std::string cache_ = scratch_.path("cache");
  ports::GitBranch branch_{.url = scratch_.path("remote"),
                           .name = "clusters/shop",
                           .ssh_key = {},
                           .password = {},
                           .host_key = {}};
};

TEST_F(GitBranchTest, AnyCommitOfTheBranchIsReadWhole) {
  const core::FileTree files{{"a", {"1"}}, {"b/run.sh", {std::string("\0\n", 2), true}}};
  const std::string first = add("", files);
  const std::string second = add(first, {{"a", {"2"}}});
  EXPECT_EQ(read(), (ports::GitCommit{second, {{"a", {"2"}}}}));
  EXPECT_EQ(read(first.substr(0, 8)), (ports::GitCommit{first, files}));
  EXPECT_THAT(read("12345678").error().context, HasSubstr("commit 12345678 is not on the branch"));
  EXPECT_EQ(read("nonsense").error().code, core::Errc::not_found);
}

TEST_F(GitBranchTest, ABranchThatWasRewrittenIsSeenAsItIs) {
  const std::string first = add("", {{"a", {"1"}}});
  const std::string other = tests::rewrite_git_branch(branch_.url, branch_.name, "a", "other");
  EXPECT_EQ(read(), (ports::GitCommit{other, {{"a", {"other"}}}}));
  const ports::NewGitCommit late{
      .parent = first, .files = {}, .message = "x", .author = "x", .at_ms = 0};
  EXPECT_EQ(add_to_branch(cache_, branch_, late).error().code, core::Errc::conflict);
  add(other, {{"a", {"2"}}});
}

TEST_F(GitBranchTest, WhatIsWrongWithTheRemoteIsSaid) {
  branch_.url = scratch_.path("gone");
  EXPECT_THAT(read().error().context, HasSubstr("gone: no such directory"));
  std::filesystem::create_directory(branch_.url);
  EXPECT_EQ(read().error().code, core::Errc::unavailable);
  branch_.url = "https://127.0.0.1:1/x";
  EXPECT_THAT(read().error().context, HasSubstr("https://127.0.0.1:1/x: failed to connect"));
}

/// As a process leaves it that was killed, or a disk that was full.
TEST_F(GitBranchTest, ACacheThatIsDamagedIsMadeAnew) {
  const std::string first = add("", {{"a", {"1"}}});
  tests::write_file(cache_ + "/HEAD", "");
  EXPECT_EQ(read(), (ports::GitCommit{first, {{"a", {"1"}}}}));
  std::filesystem::remove_all(cache_ + "/objects");
  const std::string second = add(first, {{"a", {"2"}}});
  tests::write_file(cache_ + "/refs/heads/" + branch_.name + ".lock", "");
  add(second, {{"a", {"3"}}});
}

TEST_F(GitBranchTest, ARepositoryOfSomebodyElseCanDoNoHarm) {
  tests::rewrite_git_branch(branch_.url, branch_.name, "passwords", "/etc/shadow", true);
  EXPECT_THAT(read().error().context, HasSubstr("passwords: links are not allowed"));
  tests::make_git_tree_bomb(branch_.url, branch_.name, 40);
  EXPECT_EQ(read().error().code, core::Errc::limit);
  tests::rewrite_git_branch(branch_.url, branch_.name, "huge", std::string(129 << 20, 'x'));
  EXPECT_THAT(read().error().context, HasSubstr("huge: the file (135266304 bytes)"));
}

TEST(TextPatchTest, ItShowsLinesAsGitDoes) {
  EXPECT_EQ(text_patch("a", "1\n2\n", "1\n2\n"), "");
  const std::string patch = text_patch("stack shop", "1\n2\n", "1\n3\n");
  EXPECT_THAT(patch, HasSubstr("\n 1\n-2\n+3\n"));
  EXPECT_THAT(patch, HasSubstr("stack shop"));
}

}  // namespace
}  // namespace adapters
