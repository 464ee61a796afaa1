#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace container {

/// Lists at most `limit` names and counts the others, as in "a, b, 3 more".
inline std::string short_list(std::span<const std::string> names, std::size_t limit,
                              std::string_view before_count = "") {
  if (names.size() <= limit) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{}, {}{} more", fmt::join(names.first(limit), ", "), before_count,
                     names.size() - limit);
}

}  // namespace container
