#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/cli/client/admin_call.h"
#include "base/cli/wait_flags.h"

namespace app {

/// What a command polls for, and for how long.
struct InstanceWait {
  std::string target;  // Of the API.
  /// Turns a response into an object with the `instances` and `leaving` to wait for. An
  /// `unavailable` error skips the response, and any other error ends the wait.
  std::function<core::Result<ApiJson>(const ApiJson&)> select;
  std::chrono::steady_clock::time_point deadline;
  std::string timeout_message;  // Begins the error if the deadline passes.
  std::uint64_t version = 0;    // Of the awaited change: a later automatic rollback fails the wait.
  bool is_release = false;      // A deploy, a rollback or a start; see DeployProgress.
};

/// Waits until the instances are up, and prints their progress on stderr. If one cannot come up,
/// prints the reason and its last log lines, and fails. Returns the last response.
ports::Task<core::Result<ApiJson>> await_up(AdminClient& client, InstanceWait wait);

/// Waits until `leaving` is empty, which means that those containers have stopped.
ports::Task<core::Result<void>> await_stopped(AdminClient& client, InstanceWait wait);

}  // namespace app
