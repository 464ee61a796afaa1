#include "containers/adapters/drives/fence_command.h"

#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/process/process.h"

namespace adapters {

ports::Task<core::Result<void>> FenceCommands::shut_out(std::string drive, ports::SilentNode node) {
  Words environment{"CLOUDULER_DRIVE=" + drive, "CLOUDULER_NODE=" + node.name,
                    "CLOUDULER_NODE_ADDRESS=" + node.address,
                    "CLOUDULER_NODE_HOSTNAME=" + node.hostname};
  const Words& command = by_drive_.at(drive);
  // The wait for an earlier command counts toward the timeout.
  const core::Time deadline = AsioTimers().now() + patience_;
  const auto running = [this, &command, deadline,
                        environment = std::move(environment)]() -> core::Result<void> {
    TRY_VOID(program_output(command, {.timeout = deadline - AsioTimers().now(),
                                      .cancel = &is_ending_,
                                      .variables = environment,
                                      .error_line = ErrorLine::last}));
    return {};
  };
  co_return co_await thread_.run(running);
}

}  // namespace adapters
