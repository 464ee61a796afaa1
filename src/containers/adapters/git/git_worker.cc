#include "containers/adapters/git/git_worker.h"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "containers/adapters/git/git_branch.h"

namespace adapters {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

using GitOperations = WorkerOperations<read_branch, add_to_branch>;

// A killed process exits at once, unless it hangs in the kernel.
constexpr core::Time kGitExitWait = std::chrono::seconds(1);
// Ends a worker whose caller was cancelled.
constexpr unsigned kLongestLifeSec = 600;

}  // namespace

void run_git_worker() {
  ::alarm(kLongestLifeSec);
  GitOperations::serve("git-worker");
}

GitWorker::GitWorker(const ports::asio::any_io_executor& executor, ports::Timers& timers,
                     Options options)
    : options_(std::move(options)),
      worker_(
          executor, timers,
          {options_.start, {Errc::unavailable, "the git worker process exited without a result"}}) {
}

Task<Result<std::optional<ports::GitCommit>>> GitWorker::newest(ports::GitBranch branch,
                                                                std::string path) {
  const GitQuery query{.path = std::move(path), .commit = {}};
  auto request = GitOperations::request<read_branch>(options_.cache, branch, query);
  return ports::decode_reply<decltype(request)::Reply>(ask(std::move(request.bytes)));
}

Task<Result<std::string>> GitWorker::add(ports::GitBranch branch, ports::NewGitCommit commit) {
  auto request = GitOperations::request<add_to_branch>(options_.cache, branch, commit);
  return ports::decode_reply<decltype(request)::Reply>(ask(std::move(request.bytes)));
}

Task<Result<std::string>> GitWorker::ask(std::string request) {
  if (worker_.is_busy()) {
    co_return core::fail(Errc::unavailable,
                         "the previous git operation hangs and could not be killed; check for an "
                         "unresponsive file system");
  }
  worker_.abandon();
  const core::Error late(
      Errc::unknown,
      fmt::format("the git operation timed out after {} s; check that the git server is reachable",
                  options_.patience / std::chrono::seconds(1)));
  auto sending = worker_.send(std::move(request), WorkerTimeout{options_.patience, late});
  auto reply = co_await std::move(sending);
  co_await worker_.stop(kGitExitWait);
  co_return reply;
}

}  // namespace adapters
