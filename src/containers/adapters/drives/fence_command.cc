#include "containers/adapters/drives/fence_command.h"

#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/process/run_program.h"

namespace adapters {

ports::Task<core::Result<void>> FenceCommands::shut_out(std::string drive, ports::SilentNode node) {
  Words environment{"CLOUDULER_DRIVE=" + drive, "CLOUDULER_NODE=" + node.name,
                    "CLOUDULER_NODE_ADDRESS=" + node.address,
                    "CLOUDULER_NODE_HOSTNAME=" + node.hostname};
  const Words& command = by_drive_.at(drive);
  // The wait for an earlier command counts toward the timeout.
  const core::Time deadline = AsioTimers().now() + patience_;
  const auto running = [this, &command, deadline, environment = std::move(environment)] {
    return run_program(command, environment, deadline - AsioTimers().now(), is_ending_);
  };
  co_return co_await thread_.run(running);
}

}  // namespace adapters
