#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/cli/client/admin_call.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/deploy_progress.h"

namespace app {

using AwaitedStack = Reply<api::WholeStack>;

/// What a command polls for, and for how long.
struct InstanceWait {
  std::string stack;  // Empty: all stacks. The response then has only `details.runs`.
  std::chrono::steady_clock::time_point deadline;
  std::string timeout_message = "--timeout expired; the change continues in the background";
  InstanceFilter is_selected{};  // Empty: all.
  /// The change's entry in the command log. A later automatic rollback fails the wait.
  std::uint64_t index = 0;
  /// Of a deploy, a rollback or a start. A later deploy or rollback fails the wait.
  std::uint64_t version = 0;
  bool checks_ports = false;
  bool is_removed = false;  // The stack is gone, so the response has only `details.runs`.
  /// Sees each response with the selected instances. An `unavailable` error skips the response, and
  /// any other error ends the wait.
  std::function<core::Result<void>(AwaitedStack&)> inspect{};
};

/// Waits until the instances are up, and prints their progress on stderr. If one cannot come up,
/// prints the reason and its last log lines, and fails. Returns the last response.
ports::Task<core::Result<AwaitedStack>> await_up(AdminClient& client, InstanceWait wait);

/// Waits until the instances' old containers have stopped.
ports::Task<core::Result<void>> await_stopped(AdminClient& client, InstanceWait wait);

}  // namespace app
