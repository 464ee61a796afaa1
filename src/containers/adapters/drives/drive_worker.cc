#include "containers/adapters/drives/drive_worker.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>

#include "base/adapters/await.h"
#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/file.h"
#include "base/adapters/process/process.h"
#include "base/core/encoding/codec.h"
#include "base/ports/concurrency.h"

namespace adapters {

namespace asio = ports::asio;

namespace {

/// Long enough for the calls of one deploy to share a process.
constexpr core::Time kWorkerIdleTime = std::chrono::seconds(15);
constexpr std::uint64_t kMaxResponseBytes = 16 << 20;  // The largest is a list of snapshots.

}  // namespace

struct DriveWorker::Process {
  explicit Process(const asio::any_io_executor& executor)
      : socket(executor), changed(std::make_shared<ports::Signal>(executor)) {}

  void end(const std::string& reason) {
    if (!end_reason.empty()) return;
    end_reason = reason;
    abandon_child(pid);
    boost::system::error_code ignored;
    socket.close(ignored);
    changed->notify_all();
  }

  /// An idle worker sends nothing, so its socket is readable only after it has exited.
  bool has_ended() {
    pollfd closed{.fd = socket.native_handle(), .events = POLLIN, .revents = 0};
    return !end_reason.empty() || (!is_busy && ::poll(&closed, 1, 0) > 0);
  }

  asio::local::stream_protocol::socket socket;
  std::shared_ptr<ports::Signal> changed;
  File output;
  pid_t pid = -1;
  bool is_busy = false;
  std::string end_reason;
};

DriveWorker::DriveWorker(const asio::any_io_executor& executor, ports::Timers& timers)
    : executor_(executor), timers_(timers) {}

DriveWorker::~DriveWorker() {
  abandon();
}

core::Result<void> DriveWorker::start() {
  abandon();
  auto process = std::make_shared<Process>(executor_);
  process->output = File(::memfd_create("drive_worker_output", MFD_CLOEXEC));
  std::array<int, 2> ends{};
  if (!process->output || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return disk_failure("cannot start", kDriveWorkerCommand);
  }
  const File child_end(ends[1]);
  process->socket.assign(asio::local::stream_protocol(), ends[0]);
  const int output = process->output.fd();
  const File stream = std::move(output_);
  const StartOptions options{.input = child_end.fd(),
                             .output = stream ? stream.fd() : output,
                             .errors = output,
                             .isolation = Isolation::session};
  TRY(process->pid, start_program({"/proc/self/exe", kDriveWorkerCommand}, options));
  process_ = std::move(process);
  return {};
}

ports::Task<void> DriveWorker::exchange(std::shared_ptr<Process> process, std::string bytes,
                                        std::shared_ptr<Outcome> outcome) {
  // After a socket error, the following steps fail too.
  co_await asio::async_write(process->socket, asio::buffer(bytes), kAwait);
  std::uint64_t size = 0;
  co_await asio::async_read(process->socket, asio::buffer(&size, sizeof size), kAwait);
  bytes.assign(std::min(size, kMaxResponseBytes), '\0');
  const auto [error, count] =
      co_await asio::async_read(process->socket, asio::buffer(bytes), kAwait);
  auto response = core::decoded<DriveResponse>(bytes);
  process->is_busy = false;
  if (error || !response) {
    const std::string line = last_line_of(process->output.fd());
    process->end("the drive worker process exited" + (line.empty() ? "" : ": " + line));
  } else if (response->error) {
    const DriveResponse::Failure& failure = *response->error;
    outcome->emplace(core::fail(failure.code, failure.problem, failure.remedy));
    (*outcome)->error().cause = failure.cause;
  } else {
    outcome->emplace(std::move(response));
  }
  process->changed->notify_all();
}

ports::Task<core::Result<DriveResponse>> DriveWorker::call(DriveRequest request,
                                                           std::optional<core::Time> timeout) {
  if (!process_ || process_->has_ended()) CO_TRY_VOID(start());
  const std::shared_ptr<Process> process = process_;
  used_at_ = timers_.now();
  std::optional<core::Time> deadline;
  if (timeout) deadline = used_at_ + *timeout;
  std::shared_ptr<Outcome> outcome;
  while (process->end_reason.empty()) {
    if (outcome && *outcome) co_return std::move(**outcome);
    if (!outcome && !process->is_busy) {
      process->is_busy = true;
      outcome = std::make_shared<Outcome>();
      ports::spawn(executor_,
                   exchange(process, with_length_prefix(core::encoded(request)), outcome));
      continue;
    }
    const bool is_in_time = co_await wait_for_signal(process->changed, timers_, deadline);
    if (!is_in_time) co_return tl::unexpected(not_responding(request.root));
  }
  co_return core::fail(core::Errc::unknown, process->end_reason);
}

void DriveWorker::abandon() {
  if (process_) process_->end("the drive's mount was removed or replaced");
  process_.reset();
}

void DriveWorker::stop_if_idle() {
  if (process_.use_count() == 1 && timers_.now() - used_at_ > kWorkerIdleTime) abandon();
}

std::string DriveWorker::progress() const {
  return process_ ? last_line_of(process_->output.fd()) : "";
}

bool DriveWorker::is_busy() const {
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

core::Error not_responding(const std::string& path) {
  return core::fail(core::Errc::unknown, path + " is not responding",
                    "check the storage and the network to it")
      .value();
}

core::Result<DriveResponse> call_drive_worker(DriveRequest request, core::Time timeout) {
  std::error_code ignored;
  request.root = std::filesystem::absolute(request.root, ignored);
  asio::io_context loop{1};
  AsioTimers timers;
  DriveWorker worker(loop.get_executor(), timers);
  core::Result<DriveResponse> result;
  asio::co_spawn(loop, worker.call(std::move(request), timeout),
                 [&](const std::exception_ptr&, core::Result<DriveResponse> response) {
                   result = std::move(response);
                   worker.abandon();
                 });
  loop.run();
  return result;
}

}  // namespace adapters
