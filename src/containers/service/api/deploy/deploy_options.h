#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/deploys.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace drivers {

// The optional fields of a deploy request that change the parsed stack.

/// Applies the counts, by service, to the spec and records them in `inputs`.
core::Result<void> set_requested_replicas(const std::map<std::string, std::uint32_t>& counts,
                                          container::StackSpec& spec,
                                          container::StackInputs& inputs);

/// Applies the request's `stopped_services` and `follows_sources`, with which `clouduler restore`
/// gives a new stack the state that it had in a backup.
core::Result<void> set_restored_state(const container::State& state, const api::Deploy& asked,
                                      container::DeployStack& command);

/// Warns about start-first updates that a port in host mode overrules. The parser cannot, because
/// choose_network() decides the mode.
void warn_of_host_port_order(const container::StackSpec& spec, std::vector<std::string>& warnings);

/// Warns if the deployed stack had a service, merged files or --swarm, and this deploy does not.
void warn_of_dropped_flags(const container::StackRow& before,
                           const container::compose::ParsedStack& parsed,
                           std::vector<std::string>& warnings);

}  // namespace drivers
