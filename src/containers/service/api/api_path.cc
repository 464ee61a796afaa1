#include "containers/service/api/api_path.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/percent.h"
#include "base/http/target.h"

namespace drivers {

std::optional<ApiPath> parse_api_path(std::string_view target) {
  ApiPath parts;
  std::string_view path = http::split_target(target).path;
  while (!path.empty()) {
    path.remove_prefix(1);
    const std::size_t end = std::min(path.find('/'), path.size());
    auto part = core::percent_decode(path.substr(0, end));
    if (!part) return std::nullopt;
    if (end > 0) parts.push_back(std::move(*part));
    path.remove_prefix(end);
  }
  return parts;
}

}  // namespace drivers
