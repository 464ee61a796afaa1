#pragma once

#include <string_view>

namespace core {

/// Whether `path` is `directory` or is below it. Compares text, so neither may contain `.`, `..` or
/// repeated slashes. The roots "" and "/" contain every path.
constexpr bool is_within(std::string_view path, std::string_view directory) {
  if (directory.ends_with('/')) directory.remove_suffix(1);
  return directory.empty() || path == directory ||
         (path.starts_with(directory) && path[directory.size()] == '/');
}

}  // namespace core
