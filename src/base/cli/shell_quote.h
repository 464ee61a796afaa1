#pragma once

#include <string>
#include <string_view>

namespace app {

/// Encloses the text in single quotes, so that a POSIX shell reads it as one literal word.
inline std::string shell_quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + "'";
}

}  // namespace app
