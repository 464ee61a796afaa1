#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/deploys.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/state.h"

namespace drivers {

/// Sets StackSpec::has_compose_defaults and is_swarm in `parsed.spec`, and removes the settings
/// that need the compose defaults if the stack lacks them. The request's `compose_defaults` takes
/// precedence over the file's. Without either, a deployed stack keeps its value, and a new stack
/// has the defaults if the format level allows them.
core::Result<void> choose_compose_defaults(const container::State& state, const std::string& stack,
                                           const api::Deploy& asked,
                                           container::compose::ParsedStack& parsed,
                                           std::vector<std::string>& warnings);

/// Chooses the failover defaults in the same way, with `failover_defaults`, and resolves all modes
/// into StackSpec::resolved. Call it after choose_compose_defaults(). `volume_folder` is DRIVE/PATH
/// of the stack's named volumes, or empty.
core::Result<void> choose_failover_defaults(const container::State& state, const std::string& stack,
                                            const api::Deploy& asked,
                                            const std::string& volume_folder,
                                            container::compose::ParsedStack& parsed,
                                            std::vector<std::string>& warnings);

}  // namespace drivers
