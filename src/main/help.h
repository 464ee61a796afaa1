#pragma once

#include <string>
#include <vector>

#include "base/cli/command.h"

namespace app {

/// Whether help and completion omit this command, because only the program itself runs it.
bool is_internal(const CommandSpec& command);

/// What `clouduler PATH --help` prints, wrapped at 100 columns. `path` is empty for the program, or
/// names a group ("node") or a command ("node drain"). tools/package/help_text.py parses the
/// result.
std::string help_text(const std::vector<CommandSpec>& commands, const std::string& path);

}  // namespace app
