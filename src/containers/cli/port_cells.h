#pragma once

#include <vector>

#include "containers/model/api/stacks.h"

namespace app {

/// Whether Docker chooses the host port of any of these instances' ports.
bool lacks_host_ports(const std::vector<api::Instance>& instances);

/// Fills in those host ports from `assigned`, a field of GET /v1/stacks/NAME/ports.
void add_assigned_ports(const std::vector<api::AssignedPort>& assigned,
                        std::vector<api::Instance>& instances);

/// An instance's `ports` for a table: consecutive ports form a range, and IPv6 addresses have
/// brackets.
api::Strings compact_ports(const api::Strings& ports);

}  // namespace app
