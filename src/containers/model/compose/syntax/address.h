#pragma once

#include <string>
#include <string_view>

namespace container::compose {

/// Of version 4 or 6, without brackets.
bool is_address(const std::string& text);

/// Such an address, optionally followed by /PREFIX.
bool is_address_or_range(std::string_view text);

}  // namespace container::compose
