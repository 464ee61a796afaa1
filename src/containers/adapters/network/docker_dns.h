#pragma once

#include <optional>
#include <string>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

// Docker's API does not report the default DNS settings that dockerd gives its containers.

/// The settings in dockerd's arguments and in the text of its configuration file.
container::ResolverSettings parse_docker_dns(const Words& arguments, const std::string& config);

/// The settings of this host's dockerd. None: it is not running.
std::optional<container::ResolverSettings> read_docker_dns();

}  // namespace adapters::network
