#include "containers/cli/await_instances.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/cli/deploy_progress.h"

namespace app {
namespace {

using core::Errc;
using core::Result;
using ports::Task;
using Clock = std::chrono::steady_clock;
using Failure = DeployProgress::Failure;

constexpr auto kPollPause = std::chrono::milliseconds(100);
constexpr int kLogLines = 20;
// Replicas usually fail alike, so more logs would only repeat these.
constexpr std::size_t kMaxLogs = 3;

Task<void> print_log(AdminClient& client, Failure failure) {
  const std::string target =
      fmt::format("/v1/instances/{}/logs?lines={}", escaped(failure.id), kLogLines);
  const bool exited = failure.logs == Failure::Logs::exited;
  std::string first_choice = exited ? target + "&exited=1" : target;
  auto text = co_await client.get_text(std::move(first_choice));
  // A node of an earlier release only has the log of the current container.
  if (!text && exited) text = co_await client.get_text(target);
  if (!text) {
    tell("cannot read the log of {}: {}\n", failure.id, text.error().context);
  } else if (text->empty()) {
    tell("the log of {} is empty\n", failure.id);
  } else {
    tell("last log lines of {}:\n{}{}", failure.id, *text, text->ends_with('\n') ? "" : "\n");
  }
}

Task<void> print_failures(AdminClient& client, std::vector<Failure> failures) {
  std::size_t logs = 0;
  for (const Failure& failure : failures) {
    tell("{} {}\n", failure.id, failure.reason);
    if (failure.logs == Failure::Logs::none || ++logs > kMaxLogs) continue;
    co_await print_log(client, failure);
  }
}

}  // namespace

Task<Result<ApiJson>> await_up(AdminClient& client, InstanceWait wait) {
  DeployProgress progress(wait.version, wait.is_release);
  for (;;) {
    auto response = co_await client.get(wait.target);
    const Result<ApiJson> selected = response.and_then(wait.select);
    if (selected) {
      const auto now = std::chrono::duration_cast<core::Time>(Clock::now().time_since_epoch());
      tell("{}", progress.look(*selected, now));
      if (progress.end() == DeployProgress::End::up) co_return response;
    } else if (selected.error().code != Errc::unavailable) {
      co_return selected;
    }
    if (progress.end() == DeployProgress::End::failed) {
      co_await print_failures(client, progress.failures());
      co_return core::fail(Errc::conflict, progress.missing());
    }
    if (Clock::now() >= wait.deadline) {
      const std::string status = selected ? progress.missing() : selected.error().context;
      co_return core::fail(Errc::unavailable, wait.timeout_message + ": " + status);
    }
    co_await pause_for(kPollPause);
  }
}

Task<Result<void>> await_stopped(AdminClient& client, InstanceWait wait) {
  for (;;) {
    const auto response = co_await client.get(wait.target);
    const Result<ApiJson> selected = response.and_then(wait.select);
    if (selected && (*selected)["leaving"].empty()) co_return Result<void>();
    const bool is_late = Clock::now() >= wait.deadline;
    if (!selected && (is_late || selected.error().code != Errc::unavailable)) {
      co_return tl::unexpected(selected.error());
    }
    if (is_late) {
      std::string text = wait.timeout_message;
      for (const ApiJson& run : (*selected)["leaving"]) {
        text += fmt::format("; {} has not stopped on node {}", run.value("id", ""),
                            run.value("node", ""));
      }
      co_return core::fail(Errc::unavailable, std::move(text));
    }
    co_await pause_for(kPollPause);
  }
}

}  // namespace app
