#pragma once

#include <compare>
#include <string>

namespace container {

/// What the cluster itself calls a config or secret that it keeps, for stacks that name it as an
/// external one.
struct FileKey {
  bool is_secret = false;
  std::string name;  // is_service_name().
  auto operator<=>(const FileKey&) const = default;
  bool operator==(const FileKey&) const = default;
};

}  // namespace container
