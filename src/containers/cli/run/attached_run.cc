#include "containers/cli/run/attached_run.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <system_error>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/ports/concurrency.h"
#include "containers/cli/await_instances.h"
#include "containers/model/api/operations.h"
#include "containers/model/logs/log_record.h"

namespace app {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr auto kRunPollPause = std::chrono::milliseconds(100);
constexpr auto kRunRetryPause = std::chrono::seconds(1);
constexpr int kMaxRunRetries = 30;  // Outlasts a restart of the daemon or an election.
constexpr auto kRunStopTimeout = std::chrono::minutes(2);
constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";

std::string run_time_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return container::log_time_text(std::chrono::nanoseconds(now).count());
}

int run_exit_code(const api::Instance& instance) {
  const auto status = static_cast<int>(instance.exit_code.value_or(kRunFailed));
  return status == 0 && instance.state != "completed" ? kRunFailed : status;
}

}  // namespace

AttachedRun::AttachedRun(const ports::asio::any_io_executor& executor, AdminOptions wish,
                         const api::OneOffStarted& started, const container::ExecOptions& options)
    : executor_(executor),
      wish_(std::move(wish)),
      id_(started.id),
      stack_(started.stack),
      attaches_(started.awaits_client),
      size_(options.size),
      client_(http_channel(executor, wish_.nodes), wish_.api.name),
      streams_(executor, options, {SIGHUP, SIGQUIT}),
      changed_(executor),
      reader_(executor, wish_.nodes) {}

void AttachedRun::interrupt(int signal) {
  signal_ = signal;
  reader_.stop();
  changed_.notify_all();
}

Task<Result<api::Instance>> AttachedRun::await_state(Until until) {
  const std::string target = "/v1/instances/" + escaped(id_);
  for (int failures = 0; signal_ == 0;) {
    auto instance = co_await client_.get<api::Instance>(target);
    if (!instance) {
      if (instance.error().code == Errc::not_found || ++failures > kMaxRunRetries) {
        co_return instance;
      }
      co_await pause_for(kRunRetryPause);
      continue;
    }
    failures = 0;
    const std::string& state = instance->state;
    if (state == "completed" || state == "failed") co_return instance;
    if (until != Until::ended && (state == "running" || state == "starting")) co_return instance;
    const std::string why = instance->why.value_or("");
    if (until != Until::ended && instance->unschedulable) {
      co_return core::fail(Errc::conflict, "cannot start the run: " + why);
    }
    // Only the node knows whether a retry starts the command, so the node ends a run that fails.
    const bool is_delayed = !why.empty() && (state == "waiting" || state == "preparing");
    if (is_delayed && why != last_why_) tell("the run has not started yet: {}\n", why);
    last_why_ = why;
    if (until == Until::created && instance->container) {
      co_return instance;
    }
    co_await pause_for(kRunPollPause);
  }
  co_return api::Instance{};
}

Task<void> AttachedRun::write(int descriptor, std::string bytes) {
  if (bytes.empty()) co_return;
  // A reader that goes away is no reason to interrupt a migration.
  const int error = co_await streams_.write(descriptor, std::move(bytes));
  if (error == 0) co_return;
  const bool is_first = loss_.empty();
  loss_ = fmt::format("cannot write to {}: {}", descriptor == STDOUT_FILENO ? "stdout" : "stderr",
                      std::generic_category().message(error));
  if (is_first) tell("warning: {}; waiting for the end of the run, which Ctrl-C stops\n", loss_);
}

Task<Result<void>> AttachedRun::print_frame(container::ExecFrame frame) {
  const bool is_stderr = frame.kind == container::ExecFrame::Kind::error_output;
  if (wish_.json) frame.payload = json_lines_.add(is_stderr, frame.payload, run_time_now());
  co_await write(is_stderr && !wish_.json ? STDERR_FILENO : STDOUT_FILENO,
                 std::move(frame.payload));
  co_return Result<void>();
}

Task<void> AttachedRun::receive_session() {
  const ExecStreams::Sink sink = std::bind_front(&AttachedRun::print_frame, this);
  const Result<int> status = co_await streams_.copy(sink);
  std::string rest = json_lines_.finish(run_time_now());
  co_await write(STDOUT_FILENO, std::move(rest));
  if (!status && signal_ == 0) {
    loss_ = status.error().context;
    keeps_log_ = true;
    tell("warning: the output ends here: {}; waiting for the end of the run\n", loss_);
  }
  is_receiving_ = false;
  changed_.notify_all();
}

Task<Result<void>> AttachedRun::copy_session() {
  const std::string target = fmt::format("/v1/instances/{}/attach", escaped(id_));
  const std::string body = core::json_of(api::TerminalSize{size_.rows, size_.columns}).dump();
  loss_ = "the command started without this connection";
  // The node ends a run to which no client attaches, which limits the attempts.
  for (bool is_first = true;; is_first = false) {
    CO_TRY(const api::Instance instance, co_await await_state(Until::created));
    const std::string state = signal_ == 0 ? instance.state : "";
    keeps_log_ = state != "preparing" && state != "waiting";
    if (keeps_log_) co_return Result<void>();
    const auto opened = co_await streams_.connection().open(wish_.nodes, target, body);
    if (opened) break;
    // A proxy refuses an upgrade with one of these, or drops the header, which the node refuses.
    const int status = opened.error().status;
    const bool is_refused = status == 403 || status == 405 || status == 426 || status == 501;
    if (is_first && (is_refused || opened.error().code == Errc::invalid)) {
      refused_upgrade_ = opened.error();
      co_return opened;
    }
    loss_ = "cannot attach to the container: " + opened.error().context;
    co_await pause_for(kRunPollPause);
  }
  loss_.clear();
  // After an interruption, the copy continues while the container stops.
  is_receiving_ = true;
  ports::spawn(executor_, receive_session());
  while (is_receiving_ && signal_ == 0) co_await changed_.wait();
  co_return Result<void>();
}

bool AttachedRun::print_entries(const std::vector<api::LogRecord>& entries) {
  for (const api::LogRecord& entry : entries) {
    if (entry.stream == "notice" || ++received_ <= printed_) continue;
    printed_ = received_;
    if (entry.text.find(kReplacementCharacter) != std::string::npos) {
      loss_ = "it was read from the container's log, which replaces bytes that are not UTF-8";
    }
    std::string text = entry.partial ? entry.text : entry.text + "\n";
    if (wish_.json) {
      const ApiJson json{{"time", entry.time}, {"stream", entry.stream.text}, {"text", text}};
      text = json.dump(-1, ' ', false, ApiJson::error_handler_t::replace) + "\n";
    } else if (entry.stream == "stderr") {
      tell_raw(text);
      continue;
    }
    if (!print(text)) loss_ = "cannot write to stdout";
  }
  return signal_ == 0;
}

Task<Result<void>> AttachedRun::copy_log() {
  CO_TRY_VOID(co_await await_state(Until::started));
  const std::string target =
      fmt::format("/v1/instances/{}/logs?format=ndjson&follow=1&until_done=1", escaped(id_));
  const LogReader::Consumer consume = [this](const std::vector<api::LogRecord>& entries) {
    return print_entries(entries);
  };
  for (int failures = 0; signal_ == 0; ++failures) {
    const std::uint64_t before = printed_;
    received_ = 0;
    auto read = co_await reader_.read(target, consume);
    if (printed_ > before) failures = 0;
    if (read || read.error().code == Errc::not_found || failures == kMaxRunRetries) co_return read;
    co_await pause_for(kRunRetryPause);
  }
  co_return Result<void>();
}

Task<Result<api::Instance>> AttachedRun::await_result() {
  auto copying = attaches_ ? copy_session() : copy_log();
  CO_TRY_VOID(co_await std::move(copying));
  co_return co_await await_state(Until::ended);
}

Task<void> AttachedRun::remove_stack() {
  const std::string target = "/v1/stacks/" + escaped(stack_);
  const auto removed = co_await client_.remove<api::StackRemoved>(target);
  if (!removed && removed.error().code != Errc::not_found) {
    tell("warning: cannot remove the run: {}; run `clouduler stack rm {}`\n",
         removed.error().context, stack_);
    co_return;
  }
  // The caller may start the service next, so the container has to be gone.
  InstanceWait wait{.stack = stack_,
                    .deadline = std::chrono::steady_clock::now() + kRunStopTimeout,
                    .timeout_message = "timeout while stopping the run",
                    .is_removed = true};
  const auto stopped = co_await await_stopped(client_, std::move(wait));
  if (!stopped) tell("warning: {}\n", stopped.error().context);
}

Task<core::Error> AttachedRun::follow() {
  Result<api::Instance> result = co_await await_result();
  if (refused_upgrade_ && signal_ == 0) {
    co_await remove_stack();
    if (signal_ == 0) co_return *refused_upgrade_;
  }
  const int status = co_await conclude(std::move(result));
  streams_.leave(status);
}

Task<int> AttachedRun::conclude(Result<api::Instance> result) {
  if (signal_ != 0) {
    tell("stopping {}\n", id_);
    co_await remove_stack();
    co_return kSignalStatusBase + signal_;
  }
  if (!result && result.error().code == Errc::not_found) {
    co_return complain(wish_.command, id_ + " was removed before its result was read", kRunFailed);
  }
  if (!result && result.error().code != Errc::conflict) {
    // Losing the connection is no reason to interrupt a migration.
    const std::string line = fmt::format(
        "{0}; the run may continue: see `clouduler stack ps {1}` and `clouduler stack "
        "logs {1}`",
        result.error().context, stack_);
    co_return complain(wish_.command, line, kRunFailed);
  }
  if (!result) {
    complain(wish_.command, result.error().context, kRunFailed);
    co_await remove_stack();
    co_return kRunFailed;
  }
  int status = run_exit_code(*result);
  const std::string why = result->why.value_or("");
  if (status == kRunFailed && !why.empty()) complain(wish_.command, why, status);
  const bool is_incomplete = !loss_.empty() && status != kRunFailed;
  if (is_incomplete) {
    std::string line = fmt::format(
        "the command exited with status {}, but its output is incomplete: {}", status, loss_);
    if (keeps_log_) line += fmt::format("; see `clouduler stack logs {}`", stack_);
    status = complain(wish_.command, line, status == 0 ? kRunFailed : status);
  }
  if (wish_.json) (void)print(ApiJson{{"id", id_}, {"exit_code", status}}.dump() + "\n");
  if (!is_incomplete || !keeps_log_) co_await remove_stack();
  co_return status;
}

}  // namespace app
