#pragma once

#include <nlohmann/json_fwd.hpp>

#include "containers/ports/container_engine.h"

namespace adapters {

/// Adds them to the body of POST /containers/create. What is at its default is left out, so that
/// Docker's own holds.
void add_options(const ports::ContainerConfig& config, nlohmann::json& body);

}  // namespace adapters
