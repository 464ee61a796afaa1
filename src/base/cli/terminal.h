#pragma once

#include <string>

#include "base/core/result.h"

namespace app {

// What people tell a command, other than by its words: those are seen by others, and shells keep
// them.

/// What is in a file, or what comes in on stdin if `path` is `-`.
core::Result<std::string> read_text(const std::string& path);

/// A line from the terminal that is not shown. invalid: nobody sits there.
core::Result<std::string> ask_secret(const std::string& question);

/// Whether the answer is yes. invalid: nobody sits there.
core::Result<bool> ask_consent(const std::string& question);

}  // namespace app
