#pragma once

#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/model/exec/exec_options.h"

namespace app {

/// The exit status if the command may have started, but its own status is unknown.
constexpr int kExecStatusUnknown = 125;

struct ExecJob {
  AdminOptions api;
  std::string instance;
  container::ExecOptions options;
};

/// Runs the command and connects it to the standard streams. Once the command has started, this
/// function ends the process instead of returning, because a blocked read of stdin cannot be
/// cancelled.
int run_exec(const ExecJob& job);

}  // namespace app
