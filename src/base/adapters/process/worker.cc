#include "base/adapters/process/worker.h"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <cstdlib>

#include "base/adapters/await.h"
#include "base/adapters/files/file.h"
#include "base/adapters/process/process.h"
#include "base/ports/concurrency.h"

namespace adapters {

namespace asio = ports::asio;

namespace {

/// Long enough for the calls of one deploy to share a process.
constexpr core::Time kWorkerIdleTime = std::chrono::seconds(15);
constexpr std::uint64_t kMaxResponseBytes = 16 << 20;  // The largest is a list of snapshots.
constexpr std::uint64_t kMaxRequestBytes = std::uint64_t{4} << 30;  // Far above the largest backup.

// Each message is preceded by its length, as a native 64-bit integer.

struct WorkerFailure {
  core::Errc code = core::Errc::unknown;
  std::string problem = {};
  std::string remedy = {};
  core::Cause cause = {};
};

using WorkerResponse = std::variant<WorkerFailure, std::string>;

bool read_exactly(void* into, std::size_t size) {
  for (std::size_t done = 0; done < size;) {
    const ssize_t count = ::read(STDIN_FILENO, static_cast<char*>(into) + done, size - done);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    done += static_cast<std::size_t>(count);
  }
  return true;
}

bool serve_next_request(std::span<const WorkerHandler> handlers) {
  std::uint64_t size = 0;
  if (!read_exactly(&size, sizeof size) || size > kMaxRequestBytes) return false;
  std::string bytes(size, '\0');
  if (!read_exactly(bytes.data(), size)) return false;
  core::CborReader in(bytes);
  std::uint64_t number = 0;
  if (!in.take_unsigned(number) || number >= handlers.size()) return false;
  const auto reply = handlers[number](in);
  WorkerResponse response = reply.value_or("");
  if (!reply) {
    const core::Error& error = reply.error();
    response = WorkerFailure{error.code, error.problem(), error.remedy(), error.cause};
  }
  bytes = core::encoded(response);
  size = bytes.size();
  bytes.insert(0, reinterpret_cast<const char*>(&size), sizeof size);
  return write_all(STDIN_FILENO, {core::Bytes(std::move(bytes))}) == 0;
}

}  // namespace

void serve_worker_requests(const char* name, std::span<const WorkerHandler> handlers) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, name);
  const rlimit no_core_file{};  // A failed sync aborts the worker.
  ::setrlimit(RLIMIT_CORE, &no_core_file);
  while (serve_next_request(handlers)) {
  }
  std::_Exit(0);  // Another thread may hang on a drive.
}

struct Worker::Process {
  explicit Process(const asio::any_io_executor& executor)
      : socket(executor), changed(std::make_shared<ports::Signal>(executor)) {}

  void end(core::Error error) {
    if (end_error) return;
    end_error = std::move(error);
    abandon_child(pid);
    boost::system::error_code ignored;
    socket.close(ignored);
    changed->notify_all();
  }

  /// An idle worker sends nothing, so its socket is readable only after it has exited.
  bool has_ended() {
    pollfd closed{.fd = socket.native_handle(), .events = POLLIN, .revents = 0};
    return end_error || (!is_busy && ::poll(&closed, 1, 0) > 0);
  }

  asio::local::stream_protocol::socket socket;
  std::shared_ptr<ports::Signal> changed;
  File output;
  pid_t pid = -1;
  bool is_busy = false;
  core::Error exit_error;
  std::optional<core::Error> end_error;
};

Worker::Worker(const asio::any_io_executor& executor, ports::Timers& timers, Program program)
    : executor_(executor), timers_(timers), program_(std::move(program)) {}

Worker::~Worker() {
  abandon();
}

core::Result<void> Worker::start() {
  abandon();
  auto process = std::make_shared<Process>(executor_);
  process->exit_error = program_.exit_error;
  process->output = File(::memfd_create("worker_output", MFD_CLOEXEC));
  std::array<int, 2> ends{};
  if (!process->output || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return disk_failure("cannot start", program_.command.back());
  }
  const File child_end(ends[1]);
  process->socket.assign(asio::local::stream_protocol(), ends[0]);
  const int output = process->output.fd();
  const File stream = std::move(output_);
  const StartOptions options{.input = child_end.fd(),
                             .output = stream ? stream.fd() : output,
                             .errors = output,
                             .isolation = Isolation::session};
  TRY(process->pid, start_program(program_.command, options));
  process_ = std::move(process);
  return {};
}

ports::Task<void> Worker::exchange(std::shared_ptr<Process> process, std::string bytes,
                                   std::shared_ptr<Outcome> outcome) {
  std::uint64_t size = bytes.size();
  const std::array<asio::const_buffer, 2> message{asio::buffer(&size, sizeof size),
                                                  asio::buffer(bytes)};
  co_await asio::async_write(process->socket, message, kAwait);  // If it fails, so does the read.
  auto read = co_await asio::async_read(process->socket, asio::buffer(&size, sizeof size), kAwait);
  // After the end, Asio would wait for another event of the socket, and none follows.
  if (!std::get<0>(read)) {
    bytes.assign(std::min(size, kMaxResponseBytes), '\0');
    read = co_await asio::async_read(process->socket, asio::buffer(bytes), kAwait);
  }
  auto response = core::decoded<WorkerResponse>(bytes);
  process->is_busy = false;
  if (std::get<0>(read)) {
    const std::string line = last_line_of(process->output.fd());
    process->exit_error.context += line.empty() ? "" : ": " + line;
    process->end(process->exit_error);
  } else if (!response) {
    process->end(response.error());
  } else if (const auto* failure = std::get_if<WorkerFailure>(&*response)) {
    outcome->emplace(core::fail(failure->code, failure->problem, failure->remedy));
    (*outcome)->error().cause = failure->cause;
  } else {
    outcome->emplace(std::get<std::string>(std::move(*response)));
  }
  process->changed->notify_all();
}

ports::Task<core::Result<std::string>> Worker::send(std::string request,
                                                    std::optional<WorkerTimeout> timeout) {
  if (!process_ || process_->has_ended()) CO_TRY_VOID(start());
  const std::shared_ptr<Process> process = process_;
  used_at_ = timers_.now();
  std::optional<core::Time> deadline;
  if (timeout) deadline = used_at_ + timeout->after;
  std::shared_ptr<Outcome> outcome;
  while (!process->end_error) {
    if (outcome && *outcome) co_return std::move(**outcome);
    if (!outcome && !process->is_busy) {
      process->is_busy = true;
      outcome = std::make_shared<Outcome>();
      ports::spawn(executor_, exchange(process, std::exchange(request, ""), outcome));
      continue;
    }
    const bool is_in_time = co_await wait_for_signal(process->changed, timers_, deadline);
    if (is_in_time) continue;
    if (timeout) co_return std::unexpected(timeout->error);
    co_return core::fail(core::Errc::unknown, "the call was cancelled");
  }
  co_return std::unexpected(*process->end_error);
}

void Worker::abandon(const std::string& reason) {
  if (process_) process_->end({core::Errc::unknown, reason});
  process_.reset();
}

ports::Task<void> Worker::stop(core::Time wait) {
  const core::Time deadline = timers_.now() + wait;
  if (is_busy()) ::kill(process_->pid, SIGKILL);
  for (bool is_in_time = true; is_in_time && is_busy();) {
    is_in_time = co_await wait_for_signal(process_->changed, timers_, deadline);
  }
  if (!is_busy()) abandon();
}

void Worker::stop_if_idle() {
  if (process_.use_count() == 1 && timers_.now() - used_at_ > kWorkerIdleTime) abandon();
}

std::string Worker::progress() const {
  return process_ ? last_line_of(process_->output.fd()) : "";
}

bool Worker::is_busy() const {
  return process_ && process_->is_busy;
}

ports::Task<bool> wait_for_signal(std::shared_ptr<ports::Signal> signal, ports::Timers& timers,
                                  std::optional<core::Time> deadline) {
  const asio::cancellation_state state = co_await asio::this_coro::cancellation_state;
  if (deadline && timers.now() >= *deadline) co_return false;
  // `wait() || sleep_until()` would start to wait later, and could miss a notification.
  const auto executor = co_await asio::this_coro::executor;
  asio::steady_timer timer(executor);
  if (deadline) {
    timer.expires_after(*deadline - timers.now());
    timer.async_wait([signal](const boost::system::error_code& cancelled) {
      if (!cancelled) signal->notify_all();
    });
  }
  co_await signal->wait();
  co_return state.cancelled() == asio::cancellation_type::none;
}

}  // namespace adapters
