// Branches that a cluster is backed up to, over the real and the simulated implementation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "containers/adapters/git/git_branch.h"
#include "sim/containers/backup_remote.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/support/git_repository.h"

namespace adapters {
namespace {

using ports::GitBranch;
using ports::GitCommit;
using ports::NewGitCommit;

class Place {
 public:
  virtual ~Place() = default;
  virtual std::string url() const = 0;
  virtual core::Result<std::optional<GitCommit>> newest(GitBranch branch, std::string path) = 0;
  virtual core::Result<std::string> add(GitBranch branch, NewGitCommit commit) = 0;
};

/// What GitWorker has its process do.
class RealPlace final : public Place {
 public:
  RealPlace() { tests::make_git_repository(url()); }
  std::string url() const override { return scratch_.path("a b%:c"); }
  core::Result<std::optional<GitCommit>> newest(GitBranch branch, std::string path) override {
    return read_branch(scratch_.path("cache"), branch, {.path = std::move(path), .commit = {}});
  }
  core::Result<std::string> add(GitBranch branch, NewGitCommit commit) override {
    return add_to_branch(scratch_.path("cache"), branch, commit);
  }

 private:
  tests::Scratch scratch_;
};

class SimPlace final : public Place {
 public:
  std::string url() const override { return "/backup"; }
  core::Result<std::optional<GitCommit>> newest(GitBranch branch, std::string path) override {
    return world_.run(core::NodeId{1}, remote_.newest(std::move(branch), std::move(path)));
  }
  core::Result<std::string> add(GitBranch branch, NewGitCommit commit) override {
    return world_.run(core::NodeId{1}, remote_.add(std::move(branch), std::move(commit)));
  }

 private:
  sim::SimWorld world_{1};
  sim::SimBackupRemote remote_{world_};
};

class BackupRemoteContractTest : public testing::TestWithParam<bool> {
 protected:
  BackupRemoteContractTest() {
    if (GetParam()) {
      place_ = std::make_unique<RealPlace>();
    } else {
      place_ = std::make_unique<SimPlace>();
    }
  }

  GitBranch branch(const std::string& name) const {
    return {.url = place_->url(), .name = name, .ssh_key = {}, .password = {}, .host_key = {}};
  }
  static NewGitCommit commit(const std::string& parent, core::FileTree files) {
    return {.parent = parent,
            .files = std::move(files),
            .message = "changed\n",
            .author = "cluster shop",
            .at_ms = 1'767'225'600'000};
  }

  std::unique_ptr<Place> place_;
};

TEST_P(BackupRemoteContractTest, ABranchGrowsCommitByCommit) {
  EXPECT_EQ(place_->newest(branch("main"), "a"), std::nullopt);
  const auto first = place_->add(branch("main"), commit("", {{"a", {"1"}}, {"b/c", {"2", true}}}));
  ASSERT_TRUE(first) << first.error().context;
  const auto second = place_->add(branch("main"), commit(*first, {{"b/c", {"3", true}}}));
  ASSERT_TRUE(second) << second.error().context;
  EXPECT_NE(*first, *second);
  EXPECT_EQ(place_->newest(branch("main"), "b/c"), (GitCommit{*second, {{"b/c", {"3", true}}}}));
  EXPECT_EQ(place_->newest(branch("main"), "a"), (GitCommit{*second, {}}));
  EXPECT_EQ(place_->newest(branch("other"), "a"), std::nullopt);
}

TEST_P(BackupRemoteContractTest, OfTwoWhoAddToTheSameCommitOneIsRefused) {
  const auto first = place_->add(branch("main"), commit("", {{"a", {"1"}}}));
  ASSERT_TRUE(first);
  const auto second = place_->add(branch("main"), commit(*first, {{"a", {"2"}}}));
  ASSERT_TRUE(second);
  for (const std::string& parent : {std::string(), *first}) {
    const auto late = place_->add(branch("main"), commit(parent, {{"a", {"3"}}}));
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, core::Errc::conflict);
  }
  EXPECT_EQ(place_->newest(branch("main"), "a"), (GitCommit{*second, {{"a", {"2"}}}}));
}

INSTANTIATE_TEST_SUITE_P(Real, BackupRemoteContractTest, testing::Values(true));
INSTANTIATE_TEST_SUITE_P(Simulated, BackupRemoteContractTest, testing::Values(false));

}  // namespace
}  // namespace adapters
