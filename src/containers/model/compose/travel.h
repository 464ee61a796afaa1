#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "containers/model/compose/syntax/place.h"

namespace container::compose {

// What is sent along with a stack, up to kMostFileBytes in all.

/// Counts `bytes` more. False, with a message that names `what`: too many.
bool may_travel(const Place& place, std::size_t bytes, std::string_view what);

/// The file at `path` beside the compose file, which writes it as `source`. None: it was refused.
std::optional<NearbyFile> take_along(const Place& place, std::string_view source,
                                     const std::string& path);

}  // namespace container::compose
