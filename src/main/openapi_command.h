#pragma once

#include "base/cli/command.h"

namespace app {

CommandSpec openapi_command();

}  // namespace app
