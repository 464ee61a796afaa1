#pragma once

#include "base/cli/command.h"

namespace app {

CommandSpec abandon_objects_command();

}  // namespace app
