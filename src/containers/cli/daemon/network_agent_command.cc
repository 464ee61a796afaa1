#include "base/cli/command.h"
#include "containers/adapters/network/agent/agent.h"
#include "containers/cli/commands.h"

namespace app {

CommandSpec network_agent_command() {
  return {
      .path = "network-agent",
      .summary = "Start the agent that serves the cluster network's names and holds its ports",
      .arguments = {},
      .flags = {without_variable({"socket", "PATH", "", "Socket on which the daemon calls it"})},
      .examples =
          "  # Start an agent as the daemon does\n"
          "  clouduler network-agent --socket /run/clouduler-network/dns-53/agent\n",
      .run =
          [](const Invocation& invocation) {
            const auto started = adapters::network::start_agent(invocation.flags.text("socket"));
            return started ? kDone : complain(invocation.command, started.error());
          },
      .details =
          "The daemon starts the agent automatically, so you do not need to run this command "
          "yourself. See docs/internals/network.md."};
}

}  // namespace app
