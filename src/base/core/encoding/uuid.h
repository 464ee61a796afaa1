#pragma once

#include <cstddef>
#include <string_view>

namespace core {

inline constexpr std::size_t kUuidTextBytes = 36;

/// Whether the text has the length and the characters of a UUID in lowercase.
inline bool is_uuid(std::string_view text) {
  return text.size() == kUuidTextBytes &&
         text.find_first_not_of("0123456789abcdef-") == std::string_view::npos;
}

}  // namespace core
