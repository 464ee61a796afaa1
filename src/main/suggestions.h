#pragma once

#include <string>
#include <vector>

#include "base/cli/command.h"

namespace app {

/// Returns suggestions for the unknown command `word` in `group`, which is empty at the top
/// level. They are up to three replacements for the words after the program's name.
std::vector<std::string> suggest_commands(const std::vector<CommandSpec>& commands,
                                          const std::string& group, const std::string& word);

/// The flag, with its dashes, that is most like `typed`, such as `--lissten=x`. Empty if none is.
std::string suggest_flag(const std::vector<FlagSpec>& flags, std::string_view typed);

}  // namespace app
