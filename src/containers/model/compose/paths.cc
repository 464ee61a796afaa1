#include "containers/model/compose/paths.h"

#include "containers/model/compose/limits.h"

namespace container::compose {

std::optional<std::string> normalised(std::string_view path) {
  if (path.size() > kMostPath) return std::nullopt;
  std::string whole;
  while (!path.empty()) {
    const std::size_t slash = path.find('/');
    const std::string_view part = path.substr(0, slash);
    path = slash == std::string_view::npos ? std::string_view() : path.substr(slash + 1);
    if (part.empty() || part == ".") continue;
    if (part == "..") return std::nullopt;
    if (!whole.empty()) whole += '/';
    whole += part;
  }
  return whole;
}

}  // namespace container::compose
