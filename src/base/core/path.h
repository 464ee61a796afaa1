#pragma once

#include <string_view>

namespace core {

/// Whether `path` is `directory` or is below it. Compares text, so neither may contain `.`, `..` or
/// repeated slashes. "" contains every path, and "/" contains every absolute path.
constexpr bool is_within(std::string_view path, std::string_view directory) {
  if (directory.empty()) return true;
  if (directory.size() > 1 && directory.back() == '/') directory.remove_suffix(1);
  if (!path.starts_with(directory)) return false;
  return directory == "/" || path.size() == directory.size() || path[directory.size()] == '/';
}

}  // namespace core
