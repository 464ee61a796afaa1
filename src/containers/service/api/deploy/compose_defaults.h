#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/state.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

/// Sets StackSpec::has_compose_defaults and is_swarm in `parsed.spec`, and removes the settings
/// that need the compose defaults if the stack lacks them. The request's `compose_defaults` takes
/// precedence over the file's. Without either, a deployed stack keeps its value, and a new stack
/// has the defaults if the format level allows them.
core::Result<void> choose_compose_defaults(const container::State& state, const std::string& stack,
                                           const ApiJson& asked,
                                           container::compose::ParsedStack& parsed,
                                           std::vector<std::string>& warnings);

}  // namespace drivers
