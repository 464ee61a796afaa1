#pragma once

#include <string>

namespace container::compose {

/// Of version 4 or 6, without brackets.
bool is_address(const std::string& text);

}  // namespace container::compose
