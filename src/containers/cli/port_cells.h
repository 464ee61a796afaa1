#pragma once

#include "containers/cli/commands.h"

namespace app {

/// Whether Docker chooses the host port of any of these instances' ports.
bool lacks_host_ports(const ApiJson& instances);

/// Fills in those host ports from `assigned`, a field of GET /v1/stacks/NAME/ports.
void add_assigned_ports(const ApiJson& assigned, ApiJson& instances);

/// An instance's `ports` for a table: consecutive ports form a range, and IPv6 addresses have
/// brackets.
ApiJson compact_ports(const ApiJson& ports);

}  // namespace app
