#pragma once

#include <span>
#include <string_view>

#include "base/cli/command.h"

namespace app {

// A variable applies to every command in a shell, although it was set with one of them in mind.

/// The commands that run under CLOUDULER_DRY_RUN although they have no preview.
std::span<const std::string_view> commands_exempt_from_dry_run();

/// Whether the command, with these flags, changes nothing or is a server.
bool is_exempt_from_dry_run(const CommandSpec& command, const Flags& given);

/// invalid: the environment asks for a dry run, and the command would change something instead.
core::Result<void> check_dry_run_variable(const CommandSpec& command, const Flags& given,
                                          const Environment& environment);

}  // namespace app
