#pragma once

#include <map>
#include <string>

#include "containers/cli/daemon/node_config.h"
#include "containers/model/compose/syntax/place.h"

namespace app {

/// Reads the `drives` section of a node's configuration. Paths stay as they are written.
std::map<std::string, DriveConfig> read_drive_configs(const container::compose::Place& place);

/// Reads a program and its arguments.
container::Words read_config_command(const container::compose::Place& place);

/// Reads any path in a node's configuration, and notes a `~` or a variable in it as a mistake.
std::string read_config_path(const container::compose::Place& place);

}  // namespace app
