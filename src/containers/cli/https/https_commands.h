#pragma once

#include <vector>

#include "base/cli/command.h"

namespace app {

std::vector<CommandSpec> https_commands();

}  // namespace app
