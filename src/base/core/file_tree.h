#pragma once

#include <map>
#include <string>

namespace core {

/// A file without a place, as git and compose files know it.
struct TreeFile {
  std::string content;
  bool is_executable = false;
  bool operator==(const TreeFile&) const = default;
};

/// Files by path: relative, without `.`, `..` or a slash at either end.
using FileTree = std::map<std::string, TreeFile>;

}  // namespace core
