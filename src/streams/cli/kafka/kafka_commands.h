#pragma once

#include "base/cli/command.h"

namespace app {

/// `clouduler topic ...`, `group ...`, `produce` and `consume`.
std::vector<CommandSpec> topic_commands();
std::vector<CommandSpec> group_commands();
CommandSpec produce_command();
CommandSpec consume_command();

}  // namespace app
