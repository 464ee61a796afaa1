#pragma once

#include <vector>

#include "base/cli/command.h"

namespace app {

/// `clouduler token ...`.
std::vector<CommandSpec> token_commands();

}  // namespace app
