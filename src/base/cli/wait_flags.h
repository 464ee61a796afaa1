#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/cli/flags.h"

namespace app {

/// Whether a command waits by default, and the variable that changes this. Each command reads at
/// most one, so that a variable for deploys cannot make a drain return early.
struct WaitDefault {
  bool waits;
  const char* variable;
};
constexpr WaitDefault kWaitsOnRequest{false, "CLOUDULER_WAIT"};
constexpr WaitDefault kWaitsUnlessDetached{true, "CLOUDULER_DETACH"};
constexpr WaitDefault kWaits{true, ""};

/// Adds `--wait` and `-d, --detach` (alias `--no-wait`) to a command whose work continues without
/// it. `until` completes the sentence "Wait until".
std::vector<FlagSpec> with_waiting(WaitDefault usual, const std::string& until,
                                   std::vector<FlagSpec> flags);

/// Reads the flags of with_waiting(). invalid: both are given.
core::Result<bool> should_wait(const Flags& flags);

struct WaitOptions {
  bool waits = false;
  core::Time timeout{};

  /// The end of a wait that begins now.
  std::chrono::steady_clock::time_point deadline() const {
    return std::chrono::steady_clock::now() + timeout;
  }
};

/// Reads the flags of with_waiting() and `--timeout`.
core::Result<WaitOptions> wait_options(const Flags& flags);

}  // namespace app
