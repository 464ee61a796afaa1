#pragma once

#include <string>
#include <vector>

#include "containers/adapters/docker/docker_api.h"
#include "containers/ports/volume_data.h"

namespace adapters {

struct ContainerMount {
  std::string volume;  // Empty: a bind.
  std::string source;
  container::StorageUser user;
};

using ContainerMounts = std::vector<ContainerMount>;

/// The mounts of all of Docker's containers, whether or not they run.
ports::Task<core::Result<ContainerMounts>> list_container_mounts(DockerApi& api);

/// The containers that mount the volume, or bind a path in the directory. Docker does not count
/// such a bind as a use of a volume. Either argument may be empty.
std::vector<container::StorageUser> users_among(const ContainerMounts& mounts,
                                                const std::string& volume,
                                                const std::string& directory);

}  // namespace adapters
