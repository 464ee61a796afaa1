#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace container::compose {

/// `a//b/./c/` -> `a/b/c`: without a slash at either end. None: it is longer than any path, or has
/// a
/// `..`, and who knows where that leads once there are links.
std::optional<std::string> normalised(std::string_view path);

}  // namespace container::compose
