#pragma once

#include <string>

#include "containers/model/compose/compose.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/state.h"

namespace drivers {

/// Fits the parsed options for Docker to the stack, and returns warnings. Without the compose
/// defaults, it drops the options that earlier releases ignored. It also encrypts the `driver_opts`
/// of volumes into the spec. Requires that StackSpec::has_compose_defaults is set.
container::Words settle_docker_options(const container::State& state, const std::string& stack,
                                       const container::SecretBox& secrets,
                                       container::compose::ParsedStack& parsed);

}  // namespace drivers
