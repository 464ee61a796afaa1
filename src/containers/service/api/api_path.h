#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drivers {

/// A request's path, taken apart and decoded: {"v1", "nodes", "a"}. What a request may do and what
/// it does are both read from this, so that no way of writing a path lies between them.
using ApiPath = std::vector<std::string>;

/// Of a target, with or without its query. None: a badly encoded part.
std::optional<ApiPath> parse_api_path(std::string_view target);

}  // namespace drivers
