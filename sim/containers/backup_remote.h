#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "containers/ports/backup_remote.h"
#include "sim/base/world.h"

namespace sim {

/// Git repositories that all machines reach, or none.
class SimBackupRemote final : public ports::BackupRemote {
 public:
  explicit SimBackupRemote(SimWorld& world) : world_(world) {}

  struct Commit {
    std::string id;
    ports::NewGitCommit made;
  };
  /// By URL and name, oldest commit first.
  std::map<std::pair<std::string, std::string>, std::vector<Commit>> branches;
  std::optional<core::Error> failure;  // What everybody hears.

  ports::Task<core::Result<std::optional<ports::GitCommit>>> newest(ports::GitBranch branch,
                                                                    std::string path) override {
    co_await world_.pass(std::chrono::milliseconds(20));
    if (failure) co_return std::unexpected(*failure);
    const auto& commits = branches[{branch.url, branch.name}];
    if (commits.empty()) co_return std::nullopt;
    ports::GitCommit found{.id = commits.back().id, .files = {}};
    const core::FileTree& files = commits.back().made.files;
    const auto file = files.find(path);
    if (file != files.end()) found.files.insert(*file);
    co_return found;
  }

  ports::Task<core::Result<std::string>> add(ports::GitBranch branch,
                                             ports::NewGitCommit commit) override {
    co_await world_.pass(std::chrono::milliseconds(20));
    if (failure) co_return std::unexpected(*failure);
    auto& commits = branches[{branch.url, branch.name}];
    if (commit.parent != (commits.empty() ? "" : commits.back().id)) {
      co_return core::fail(core::Errc::conflict, "somebody else has changed the branch just now");
    }
    commits.push_back({"c" + std::to_string(++made_), std::move(commit)});
    co_return commits.back().id;
  }

 private:
  SimWorld& world_;
  std::uint64_t made_ = 0;
};

}  // namespace sim
