#pragma once

#include <span>
#include <string>
#include <vector>

#include "containers/model/api/stacks.h"

// Whether a service or a stack is up. docs/reference/problems.md defines the states.

namespace container {

/// Finds the ports that are closed, and the containers that have lost a network.
std::vector<api::PortFinding> judge_ports(const api::StackPorts& ports);

/// `instances` have their verdicts. It ignores the instances and findings of other services.
api::Verdict judge_service(const api::StackService& service,
                           std::span<const api::Instance> instances,
                           std::span<const api::PortFinding> findings);

/// `services` have their verdicts.
api::Verdict judge_stack(std::span<const api::StackService> services);

}  // namespace container
