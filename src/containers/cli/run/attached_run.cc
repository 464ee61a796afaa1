#include "containers/cli/run/attached_run.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/cli/await_instances.h"

namespace app {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr auto kRunPollPause = std::chrono::milliseconds(100);
constexpr auto kRunRetryPause = std::chrono::seconds(1);
constexpr int kMaxRunRetries = 30;  // Outlasts a restart of the daemon or an election.
constexpr auto kRunStopTimeout = std::chrono::minutes(2);
constexpr int kInterruptedStatusBase = 128;

int run_exit_code(const ApiJson& instance) {
  const ApiJson code = instance.value("exit_code", ApiJson());
  const int status = code.is_number_integer() ? code.get<int>() : kRunFailed;
  return status == 0 && json_field::text(instance, "state") != "completed" ? kRunFailed : status;
}

}  // namespace

AttachedRun::AttachedRun(const ports::asio::any_io_executor& executor, AdminOptions wish,
                         std::string id, std::string stack)
    : wish_(std::move(wish)),
      id_(std::move(id)),
      stack_(std::move(stack)),
      client_(http_channel(executor, wish_.nodes), wish_.api.name),
      reader_(executor, wish_.nodes) {}

void AttachedRun::interrupt(int signal) {
  signal_ = signal;
  reader_.stop();
}

Task<Result<ApiJson>> AttachedRun::await_state(Until until) {
  const std::string target = "/v1/instances/" + escaped(id_);
  std::string last_why;
  for (int failures = 0; signal_ == 0;) {
    auto instance = co_await client_.get(target);
    if (!instance) {
      if (instance.error().code == Errc::not_found || ++failures > kMaxRunRetries) {
        co_return instance;
      }
      co_await pause_for(kRunRetryPause);
      continue;
    }
    failures = 0;
    const std::string state = json_field::text(*instance, "state");
    if (state == "completed" || state == "failed") co_return instance;
    if (until == Until::started && (state == "running" || state == "starting")) co_return instance;
    const std::string why = json_field::text(*instance, "why");
    if (until == Until::started && instance->value("unschedulable", false)) {
      co_return core::fail(Errc::conflict, "cannot start the run: " + why);
    }
    // Only the node knows whether a retry starts the command, so the node ends a run that fails.
    const bool is_delayed = !why.empty() && (state == "waiting" || state == "preparing");
    if (is_delayed && why != last_why) tell("the run has not started yet: {}\n", why);
    last_why = why;
    co_await pause_for(kRunPollPause);
  }
  co_return ApiJson();
}

bool AttachedRun::print_entries(const std::vector<LogEntry>& entries) {
  for (const LogEntry& entry : entries) {
    if (entry.stream == "notice" || ++received_ <= printed_) continue;
    printed_ = received_;
    std::string text = entry.is_partial ? entry.text : entry.text + "\n";
    if (wish_.json) {
      const ApiJson json{{"time", entry.time}, {"stream", entry.stream}, {"text", text}};
      text = json.dump(-1, ' ', false, ApiJson::error_handler_t::replace) + "\n";
    } else if (entry.stream == "stderr") {
      tell_raw(text);
      continue;
    }
    is_stdout_closed_ = is_stdout_closed_ || !print(text);
  }
  return signal_ == 0;
}

Task<Result<void>> AttachedRun::copy_output() {
  const std::string target =
      fmt::format("/v1/instances/{}/logs?format=ndjson&follow=1&until_done=1", escaped(id_));
  const LogReader::Consumer consume = [this](const std::vector<LogEntry>& entries) {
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

Task<Result<ApiJson>> AttachedRun::await_result() {
  CO_TRY_VOID(co_await await_state(Until::started));
  CO_TRY_VOID(co_await copy_output());
  co_return co_await await_state(Until::ended);
}

Task<void> AttachedRun::remove_stack() {
  const std::string target = "/v1/stacks/" + escaped(stack_);
  const auto removed = co_await client_.change(core::HttpMethod::remove, target, ApiJson());
  if (!removed && removed.error().code != Errc::not_found) {
    tell("warning: cannot remove the run: {}; run `clouduler stack rm {}`\n",
         removed.error().context, stack_);
    co_return;
  }
  // The caller may start the service next, so the container has to be gone.
  InstanceWait wait;
  wait.target = "/v1/instances?stack=" + escaped(stack_);
  wait.select = [](const ApiJson& response) { return Result<ApiJson>(response); };
  wait.deadline = std::chrono::steady_clock::now() + kRunStopTimeout;
  wait.timeout_message = "timeout while stopping the run";
  const auto stopped = co_await await_stopped(client_, std::move(wait));
  if (!stopped) tell("warning: {}\n", stopped.error().context);
}

Task<int> AttachedRun::follow() {
  const Result<ApiJson> result = co_await await_result();
  if (signal_ != 0) {
    tell("stopping {}\n", id_);
    co_await remove_stack();
    co_return kInterruptedStatusBase + signal_;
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
  const int status = run_exit_code(*result);
  const std::string why = json_field::text(*result, "why");
  if (status == kRunFailed && !why.empty()) complain(wish_.command, why, status);
  if (wish_.json) (void)print(ApiJson{{"id", id_}, {"exit_code", status}}.dump() + "\n");
  co_await remove_stack();
  if (is_stdout_closed_ && status == 0) {
    co_return complain(wish_.command, "the command succeeded, but stdout did not take all output",
                       kRunFailed);
  }
  co_return status;
}

}  // namespace app
