#pragma once

#include <string>

#include "containers/model/state/state.h"
#include "containers/ports/container_engine.h"

namespace drivers {

/// This node's part of ContainerService::retagged_services(). A name that no longer refers to any
/// local image is no change, because the container could not be created again.
ports::Task<core::Result<container::Words>> find_retagged_services(ports::ContainerEngine& engine,
                                                                   container::StatePtr view,
                                                                   std::string stack);

}  // namespace drivers
