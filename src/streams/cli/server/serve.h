#pragma once

#include "base/cli/command.h"

namespace app {

/// `clouduler serve`. A second executable has only this command, so this folder must not depend on
/// the rest of streams/cli.
CommandSpec serve_command();

}  // namespace app
