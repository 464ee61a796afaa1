#pragma once

#include <sys/types.h>

#include <boost/asio/any_io_executor.hpp>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/ports/backup_remote.h"

namespace adapters {

/// A branch through a process of its own for each call, which is killed if it takes too long: a
/// network, a host or a path on NFS may hang for ever (rule Q51).
class GitWorker final : public ports::BackupRemote {
 public:
  struct Options {
    std::string cache;               // read_branch().
    std::vector<std::string> start;  // The program that runs run_git_worker().
    core::Time patience = std::chrono::minutes(5);
  };

  GitWorker(ports::asio::any_io_executor executor, Options options);
  ~GitWorker() override;

  ports::Task<core::Result<std::optional<ports::GitCommit>>> newest(ports::GitBranch branch,
                                                                    std::string path) override;
  ports::Task<core::Result<std::string>> add(ports::GitBranch branch,
                                             ports::NewGitCommit commit) override;

 private:
  /// Gives a new process the request and returns all that it answers.
  ports::Task<core::Result<std::string>> ask(std::string request);
  core::Result<int> start();
  bool has_ended();

  ports::asio::any_io_executor executor_;
  const Options options_;
  pid_t process_ = -1;  // -1: none.
};

/// The process: reads one request from `input` to its end, does it and writes the answer to
/// `output`. Returns the exit status.
int run_git_worker(int input, int output);

}  // namespace adapters
