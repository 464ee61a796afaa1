#pragma once

#include <string>

#include "base/cli/client/admin_call.h"

namespace app {

/// The result of a deploy according to a response of GET /v1/stacks/NAME/ports.
struct PortVerdict {
  std::string failure;   // About the ports that are open on no node. Empty: there is none.
  std::string warnings;  // Lines about the ports that are closed on some nodes.
};
PortVerdict judge_ports(const ApiJson& response);

/// Waits until the nodes have opened the stack's ports, and prints the warnings. Fails if a port is
/// open on no node. A node of an earlier release cannot check this, which is no failure.
ports::Task<core::Result<void>> await_open_ports(AdminClient& client, std::string stack);

/// Names the programs that may have kept containers with ports in host mode from starting.
ports::Task<void> print_taken_ports(AdminClient& client, std::string stack);

}  // namespace app
