#include "containers/adapters/git/git_worker.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

#include "base/adapters/await.h"
#include "base/adapters/files/file.h"
#include "base/adapters/files/file_start.h"
#include "base/adapters/process/process.h"
#include "base/core/encoding/codec.h"
#include "containers/adapters/git/git_branch.h"

namespace adapters {

namespace asio = ports::asio;
using core::Errc;
using core::fail;
using core::Result;
using ports::Task;

namespace {

using Link = asio::local::stream_protocol::socket;

// What was killed is gone at once, but for what hangs within the kernel.
constexpr int kMaxExitPolls = 100;
constexpr auto kExitPollInterval = std::chrono::milliseconds(10);
// A worker whose daemon was killed ends by itself.
constexpr unsigned kLongestLifeSec = 600;

// Between two processes of one program: no format that is kept.
struct Request {
  std::string cache;
  ports::GitBranch branch;
  std::string path;                           // For newest().
  std::optional<ports::NewGitCommit> commit;  // For add().
};

struct Answer {
  std::optional<ports::GitCommit> commit;  // Of add() the id alone.
  std::optional<Errc> failed;
  std::string why;
};

Answer answer_to(const Request& request) {
  const auto refuse = [](const core::Error& error) {
    return Answer{.commit = {}, .failed = error.code, .why = error.context};
  };
  if (request.commit) {
    auto id = add_to_branch(request.cache, request.branch, *request.commit);
    if (!id) return refuse(id.error());
    return {.commit = ports::GitCommit{.id = std::move(*id), .files = {}}, .failed = {}, .why = {}};
  }
  const GitQuery query{.path = request.path, .commit = {}};
  auto read = read_branch(request.cache, request.branch, query);
  if (!read) return refuse(read.error());
  return {.commit = std::move(*read), .failed = {}, .why = {}};
}

Result<std::optional<ports::GitCommit>> commit_in(const Result<std::string>& text) {
  if (!text) return tl::unexpected(text.error());
  TRY(Answer answer, core::decoded<Answer>(*text));
  if (answer.failed) return fail(*answer.failed, std::move(answer.why));
  return std::move(answer.commit);
}

}  // namespace

int run_git_worker(int input, int output) {
  sigset_t alarm;
  ::sigemptyset(&alarm);
  ::sigaddset(&alarm, SIGALRM);
  ::sigprocmask(SIG_UNBLOCK, &alarm,
                nullptr);  // The daemon hears its signals on a thread of its own.
  ::alarm(kLongestLifeSec);
  const auto bytes = read_up_to(input, "the request", SIZE_MAX);
  if (!bytes) return 1;
  const auto request = core::decoded<Request>(*bytes);
  if (!request) return 1;
  return write_all(output, {core::Bytes(core::encoded(answer_to(*request)))}) == 0 ? 0 : 1;
}

GitWorker::GitWorker(asio::any_io_executor executor, Options options)
    : executor_(std::move(executor)), options_(std::move(options)) {}

GitWorker::~GitWorker() {
  if (!has_ended()) ::kill(process_, SIGKILL);
}

Task<Result<std::optional<ports::GitCommit>>> GitWorker::newest(ports::GitBranch branch,
                                                                std::string path) {
  const Request request{
      .cache = options_.cache, .branch = std::move(branch), .path = std::move(path), .commit = {}};
  const auto answer = co_await ask(core::encoded(request));
  co_return commit_in(answer);
}

Task<Result<std::string>> GitWorker::add(ports::GitBranch branch, ports::NewGitCommit commit) {
  const Request request{.cache = options_.cache,
                        .branch = std::move(branch),
                        .path = {},
                        .commit = std::move(commit)};
  const auto answer = co_await ask(core::encoded(request));
  CO_TRY(const auto made, commit_in(answer));
  co_return made ? made->id : "";
}

Task<Result<std::string>> GitWorker::ask(std::string request) {
  if (!has_ended()) {
    co_return fail(Errc::unavailable,
                   "the previous git operation hangs and could not be killed; check for an "
                   "unresponsive file system");
  }
  CO_TRY(const int socket, start());
  const auto link = std::make_shared<Link>(executor_, asio::local::stream_protocol(), socket);
  const auto is_late = std::make_shared<bool>(false);
  asio::steady_timer limit(executor_, options_.patience);
  limit.async_wait([link, is_late](boost::system::error_code cancelled) {
    if (cancelled) return;
    *is_late = true;
    boost::system::error_code ignored;
    link->close(ignored);
  });
  const auto question = asio::buffer(request);
  co_await asio::async_write(*link, question, kAwait);
  boost::system::error_code ignored;
  link->shutdown(asio::socket_base::shutdown_send, ignored);
  std::string answer;
  const auto into = asio::dynamic_buffer(answer);
  co_await asio::async_read(*link, into, kAwait);
  limit.cancel();
  if (*is_late && !has_ended()) ::kill(process_, SIGKILL);
  asio::steady_timer pause(executor_);
  for (int i = 0; i < kMaxExitPolls && !has_ended(); ++i) {
    pause.expires_after(kExitPollInterval);
    co_await pause.async_wait(kAwait);
  }
  if (*is_late) {
    co_return fail(
        Errc::unknown,
        fmt::format(
            "the git operation timed out after {} s; check that the git server is reachable",
            std::chrono::duration_cast<std::chrono::seconds>(options_.patience).count()));
  }
  if (answer.empty()) {
    co_return fail(Errc::unavailable, "the git worker process exited without a result");
  }
  co_return answer;
}

/// Returns our end of what it reads from and writes to.
Result<int> GitWorker::start() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return fail(Errc::unavailable, std::strerror(errno));
  }
  const auto started = start_program(options_.start, {.input = ends[1], .output = ends[1]});
  ::close(ends[1]);
  process_ = started.value_or(-1);
  if (started) return ends[0];
  ::close(ends[0]);
  return tl::unexpected(started.error());
}

/// Also if there was none.
bool GitWorker::has_ended() {
  if (process_ > 0 && ::waitpid(process_, nullptr, WNOHANG) != 0) process_ = -1;
  return process_ <= 0;
}

}  // namespace adapters
