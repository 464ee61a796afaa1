#pragma once

#include <string>
#include <vector>

#include "base/adapters/process/worker.h"
#include "containers/ports/backup_remote.h"

namespace adapters {

/// A branch through a process of its own for each call, which is killed if it takes too long: a
/// network, a host or a path on NFS may hang for ever (rule Q51).
class GitWorker final : public ports::BackupRemote {
 public:
  struct Options {
    std::string cache;               // read_branch(). Absolute.
    std::vector<std::string> start;  // The program that runs run_git_worker().
    core::Time patience = std::chrono::minutes(5);
  };

  GitWorker(const ports::asio::any_io_executor& executor, ports::Timers& timers, Options options);

  ports::Task<core::Result<std::optional<ports::GitCommit>>> newest(ports::GitBranch branch,
                                                                    std::string path) override;
  ports::Task<core::Result<std::string>> add(ports::GitBranch branch,
                                             ports::NewGitCommit commit) override;

 private:
  ports::Task<core::Result<std::string>> ask(std::string request);

  const Options options_;
  Worker worker_;
};

/// The main function of the process.
[[noreturn]] void run_git_worker();

}  // namespace adapters
