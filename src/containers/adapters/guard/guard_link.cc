#include "containers/adapters/guard/guard_link.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/adapters/await.h"
#include "base/adapters/process/process.h"
#include "base/ports/concurrency.h"

namespace adapters {

namespace asio = ports::asio;
using core::Errc;
using core::fail;
using core::Result;
using ports::Task;

namespace {

// It answers within a millisecond. One that does not is stuck, and is replaced.
constexpr core::Time kGuardResponseTimeout = std::chrono::seconds(1);
constexpr core::Time kGuardExitTime = std::chrono::milliseconds(100);
constexpr core::Time kStartLimit = std::chrono::seconds(10);

}  // namespace

GuardLink::GuardLink(asio::any_io_executor executor, std::string path,
                     std::vector<std::string> start)
    : executor_(executor),
      path_(std::move(path)),
      start_(std::move(start)),
      answered_(std::move(executor)) {}

void GuardLink::close() {
  is_closed_ = true;
  boost::system::error_code ignored;
  if (socket_) socket_->close(ignored);
}

Task<Result<GuardReply>> GuardLink::ask(guard::Request request) {
  const auto self = shared_from_this();
  const auto question = std::make_shared<Question>();
  question->request = request;
  questions_.push_back(question);
  if (!is_running_) {
    is_running_ = true;
    ports::spawn(executor_, run(self));
  }
  while (!question->reply) co_await answered_.wait();
  co_return std::move(*question->reply);
}

Task<void> GuardLink::run(std::shared_ptr<GuardLink> self) {
  while (!self->questions_.empty()) {
    const std::shared_ptr<Question> question = self->questions_.front();
    const bool was_connected = self->socket_ != nullptr;
    auto reply = co_await self->exchange(question->request);
    // It died since it was last asked, or hung and was killed: another one goes on with what it
    // knew, and all of this may be said twice.
    if (!reply && was_connected) reply = co_await self->exchange(question->request);
    const bool is_unsupported = reply && reply->head.verdict == guard::Verdict::invalid &&
                                question->request.deed >= guard::Deed::freeze;
    if (is_unsupported) {
      co_await self->replace_outdated_guard();
      reply = co_await self->exchange(question->request);
    }
    question->reply = std::move(reply);
    self->questions_.pop_front();
    self->answered_.notify_all();
  }
  self->is_running_ = false;
}

Task<Result<GuardReply>> GuardLink::exchange(const guard::Request& request) {
  if (is_closed_) co_return fail(Errc::unavailable, "the connection to the guard is closed");
  if (!socket_) CO_TRY_VOID(co_await connect());
  const std::shared_ptr<Socket> socket = socket_;
  const auto is_late = std::make_shared<bool>(false);
  asio::steady_timer limit(executor_, kGuardResponseTimeout);
  limit.async_wait([socket, is_late](boost::system::error_code cancelled) {
    if (cancelled) return;
    *is_late = true;
    boost::system::error_code ignored;
    socket->cancel(ignored);
  });
  GuardReply reply;
  const auto question = asio::buffer(&request, sizeof request);
  auto [error, count] = co_await asio::async_write(*socket, question, kAwait);
  if (!error) {
    const auto head = asio::buffer(&reply.head, sizeof reply.head);
    std::tie(error, count) = co_await asio::async_read(*socket, head, kAwait);
  }
  if (!error && reply.head.size <= guard::kLongestAnswer) {
    reply.text.resize(reply.head.size);
    const auto text = asio::buffer(reply.text);
    std::tie(error, count) = co_await asio::async_read(*socket, text, kAwait);
  }
  if (!error) co_return reply;
  if (*is_late) kill_hung_guard();
  socket_.reset();
  co_return fail(Errc::unavailable, fmt::format("the guard at {} is not responding", path_));
}

/// It is there and does nothing. While it is, no other one can take its place.
void GuardLink::kill_hung_guard() {
  ucred peer{};
  socklen_t size = sizeof peer;
  const int socket = socket_->native_handle();
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid > 1) {
    ::kill(peer.pid, SIGKILL);
  }
}

/// A guard outlives upgrades, so it may lack an operation. Its successor keeps its deadline.
Task<void> GuardLink::replace_outdated_guard() {
  if (start_.empty()) co_return;
  kill_hung_guard();
  socket_.reset();
  // The successor cannot start until the old process has released its lock.
  asio::steady_timer pause(executor_, kGuardExitTime);
  co_await pause.async_wait(kAwait);
}

bool GuardLink::try_connect() {
  auto socket = std::make_shared<Socket>(executor_);
  boost::system::error_code error;
  // Of two processes on one machine: done at once, or not at all.
  socket->connect(asio::local::stream_protocol::endpoint(path_), error);
  if (error) return false;
  socket_ = std::move(socket);
  return true;
}

Task<Result<void>> GuardLink::connect() {
  if (path_.size() >= sizeof(sockaddr_un::sun_path)) {
    co_return fail(Errc::invalid, fmt::format("the socket path {} is too long", path_));
  }
  if (try_connect()) co_return Result<void>();
  CO_TRY_VOID(co_await start_guard());
  if (try_connect()) co_return Result<void>();
  co_return fail(Errc::unavailable, fmt::format("the guard is not listening at {}", path_));
}

Task<Result<void>> GuardLink::start_guard() {
  const std::vector<std::string> start = start_;  // It may be replaced meanwhile.
  if (start.empty()) {
    co_return fail(Errc::unavailable, "the guard is not running and cannot be started yet");
  }
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) co_return fail(Errc::unavailable, std::strerror(errno));
  asio::posix::stream_descriptor output(executor_, pipe[0]);
  const StartOptions options{.errors = pipe[1]};
  const auto started = start_program(start, options);
  ::close(pipe[1]);
  if (!started) co_return std::unexpected(started.error());
  const pid_t child = *started;
  // Its end is the end of what it says.
  asio::steady_timer limit(executor_, kStartLimit);
  limit.async_wait([child](boost::system::error_code cancelled) {
    if (!cancelled) ::kill(child, SIGKILL);
  });
  std::string said;
  const auto into = asio::dynamic_buffer(said, 4096);
  co_await asio::async_read(output, into, kAwait);
  limit.cancel();
  int status = 0;
  ::waitpid(child, &status, 0);
  if (status == 0) co_return Result<void>();
  while (said.ends_with('\n')) said.pop_back();
  co_return fail(Errc::unavailable, fmt::format("cannot start the guard: {}", said));
}

}  // namespace adapters
