#pragma once

#include "base/cli/command.h"

namespace app {

/// `clouduler status`, for either service.
CommandSpec status_command();

}  // namespace app
