#include "containers/cli/await_instances.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/model/health/instance_judge.h"
#include "containers/model/health/verdict.h"

namespace app {
namespace {

using core::Errc;
using core::Result;
using ports::Task;
using Clock = std::chrono::steady_clock;

constexpr auto kPollPause = std::chrono::milliseconds(100);
constexpr int kLogLines = 20;
// Replicas usually fail alike, so more logs would only repeat these.
constexpr std::size_t kMaxLogs = 3;
// A node looks for a port that has become free once a second.
constexpr int kPortChecks = 4;
constexpr auto kPortCheckPause = std::chrono::milliseconds(700);

Task<void> print_log(AdminClient& client, const api::Instance& failure) {
  const std::string target =
      fmt::format("/v1/instances/{}/logs?lines={}", escaped(failure.id), kLogLines);
  const bool exited = failure.verdict->cause.value() != "unhealthy";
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

Task<void> print_failures(AdminClient& client, std::vector<api::Instance> failures) {
  std::size_t logs = 0;
  for (const api::Instance& failure : failures) {
    tell("{} {}\n", failure.id, failure.verdict->why.value_or("has failed"));
    const auto& cause = failure.verdict->cause;
    const bool has_log = cause && *cause != "cannot_start" && *cause != "unplaced";
    if (has_log && ++logs <= kMaxLogs) co_await print_log(client, failure);
  }
}

/// `judge` supplies the verdicts that a node of an earlier release does not.
Task<Result<AwaitedStack>> poll_instances(AdminClient& client, const InstanceWait& wait,
                                          container::InstanceJudge& judge) {
  AwaitedStack stack{};
  api::StackDetails& details = stack.details;
  if (wait.stack.empty() || wait.is_removed) {
    const std::string query = wait.is_removed ? "?stack=" + escaped(wait.stack) : "";
    CO_TRY(details.runs, co_await client.get<api::InstanceList>("/v1/instances" + query));
  } else {
    CO_TRY(stack, co_await client.get<api::WholeStack>("/v1/stacks/" + escaped(wait.stack)));
  }
  const std::vector<api::Instance>& instances = details.runs.instances;
  if (details.applied_index.value_or(stack.summary.version) < wait.index ||
      (wait.is_removed && !instances.empty())) {
    co_return core::fail(Errc::unavailable, "the node has not applied this change yet");
  }
  if (wait.is_selected) select_instances(details, wait.is_selected);
  const bool lacks_verdicts = !instances.empty() && !instances.front().verdict;
  if (wait.inspect) CO_TRY_VOID(wait.inspect(stack));
  if (lacks_verdicts) {
    const auto now = std::chrono::duration_cast<core::Time>(Clock::now().time_since_epoch());
    judge.judge(details.runs, details.updates, stack.summary.version, now);
  }
  co_return stack;
}

/// Prints the warnings about the ports of the stack's selected services, and returns the failures.
/// A node of an earlier release cannot check the ports, which is no failure.
Task<Result<void>> check_ports(AdminClient& client, const InstanceWait& wait,
                               const AwaitedStack& stack, int attempts) {
  const std::vector<api::Instance>& instances = stack.details.runs.instances;
  const std::string target = "/v1/stacks/" + escaped(stack.summary.name) + "/ports";
  for (bool is_retry = false;; is_retry = true) {
    if (is_retry) co_await pause_for(kPortCheckPause);
    const auto ports = co_await client.get<api::StackPorts>(target);
    if (!ports && ports.error().status == 404) co_return Result<void>();
    if (!ports && --attempts > 0) continue;
    if (!ports) {
      co_return core::fail(ports.error(),
                           "cannot check the stack's ports: " + ports.error().context);
    }
    std::string warnings;
    std::vector<std::string> failures;
    for (const api::PortFinding& one :
         ports->findings ? *ports->findings : container::judge_ports(*ports)) {
      const bool is_awaited =
          std::ranges::count(instances, one.service, &api::Instance::service) > 0;
      if (wait.is_selected && !is_awaited) continue;
      if (one.is_failure) failures.push_back(one.text);
      if (!one.is_failure) warnings += "warning: " + one.text + "\n";
    }
    if (!failures.empty() && --attempts > 0) continue;
    tell("{}", warnings);
    if (failures.empty()) co_return Result<void>();
    co_return core::fail(Errc::conflict, fmt::format("{}", fmt::join(failures, "; ")));
  }
}

}  // namespace

Task<Result<AwaitedStack>> await_up(AdminClient& client, InstanceWait wait) {
  DeployProgress progress(wait.index, wait.version);
  for (container::InstanceJudge judge;;) {
    auto stack = co_await poll_instances(client, wait, judge);
    if (!stack && stack.error().code != Errc::unavailable) co_return stack;
    if (stack) tell("{}", progress.look(stack->details));
    if (progress.end() == DeployProgress::End::up) {
      if (wait.checks_ports) CO_TRY_VOID(co_await check_ports(client, wait, *stack, kPortChecks));
      co_return stack;
    }
    if (progress.end() == DeployProgress::End::failed) {
      co_await print_failures(client, progress.failures());
      // Another program's port may have kept a container with a port in host mode from starting.
      Result<void> ports;
      if (wait.checks_ports) ports = co_await check_ports(client, wait, *stack, 1);
      if (!ports) tell("{}\n", ports.error().context);
      co_return core::fail(Errc::conflict, progress.missing());
    }
    if (Clock::now() >= wait.deadline) {
      const std::string status = stack ? progress.missing() : stack.error().context;
      co_return core::fail(Errc::unavailable, wait.timeout_message + ": " + status);
    }
    co_await pause_for(kPollPause);
  }
}

Task<Result<void>> await_stopped(AdminClient& client, InstanceWait wait) {
  for (container::InstanceJudge judge;;) {
    const auto stack = co_await poll_instances(client, wait, judge);
    if (stack && stack->details.runs.leaving.empty()) co_return Result<void>();
    const bool is_late = Clock::now() >= wait.deadline;
    if (!stack && (is_late || stack.error().code != Errc::unavailable)) {
      co_return std::unexpected(stack.error());
    }
    if (is_late) {
      std::string text = wait.timeout_message;
      for (const api::LeavingRun& run : stack->details.runs.leaving) {
        text += fmt::format("; {} has not stopped on node {}", run.id, run.node);
      }
      co_return core::fail(Errc::unavailable, std::move(text));
    }
    co_await pause_for(kPollPause);
  }
}

}  // namespace app
