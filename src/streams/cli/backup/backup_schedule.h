#pragma once

#include <vector>

#include "base/cli/command.h"

namespace app {

/// --every and the flags that need it.
std::vector<FlagSpec> backup_schedule_flags();

/// Repeats `admin backup` with the typed ones of `backup_flags` until SIGTERM or SIGINT. Each
/// backup runs in a child process, because a hung one can only be ended with its process.
int run_backup_schedule(const Invocation& invocation, const std::vector<FlagSpec>& backup_flags);

}  // namespace app
