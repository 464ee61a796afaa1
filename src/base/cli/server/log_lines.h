#pragma once

#include <array>
#include <string>
#include <string_view>

namespace app {

inline constexpr std::array<std::string_view, 5> kLogLevels{"trace", "debug", "info", "warn",
                                                            "error"};

/// Sends this process's log to stderr, one line each: time, level, text.
void start_log(const std::string& level);

}  // namespace app
