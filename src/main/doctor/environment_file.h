#pragma once

#include <map>
#include <string>
#include <string_view>

namespace app::doctor {

/// Reads the syntax of systemd's EnvironmentFile=: NAME=VALUE lines, comments that start with # or
/// ;, quotes, and backslash escapes. Like systemd, it ignores a line without `=`.
std::map<std::string, std::string> parse_environment_file(std::string_view text);

}  // namespace app::doctor
