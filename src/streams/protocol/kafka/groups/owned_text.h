#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kafka {

/// Copies a nullable string out of a request's buffer.
inline std::optional<std::string> owned_text(const std::optional<std::string_view>& view) {
  return view ? std::optional(std::string(*view)) : std::nullopt;
}

}  // namespace kafka
