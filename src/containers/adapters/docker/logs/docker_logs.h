#pragma once

#include <memory>
#include <string>

#include "containers/adapters/docker/docker_api.h"
#include "containers/ports/container_logs.h"

namespace adapters {

/// Each open log has its own connection to the Engine API.
ports::Task<core::Result<std::unique_ptr<ports::OpenLog>>> open_docker_log(DockerApi& api,
                                                                           std::string id,
                                                                           ports::LogRange range);

}  // namespace adapters
