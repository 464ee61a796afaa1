#pragma once

#include <initializer_list>
#include <optional>
#include <string_view>

#include "containers/model/compose/syntax/place.h"

namespace container::compose {

/// Returns the value below `from` that the nested `keys` lead to, if all of them exist.
inline std::optional<Place> find_path(const Place& from,
                                      std::initializer_list<std::string_view> keys) {
  std::optional<Place> at = from;
  for (const std::string_view key : keys) {
    if (at) at = at->find(key);
  }
  return at;
}

}  // namespace container::compose
