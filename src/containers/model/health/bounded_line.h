#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace container {

/// One line of valid UTF-8, in which spaces replace the control characters, line separators and
/// overrides of the text direction. A longer text is cut, and ends with `...`.
std::string bounded_line(std::string_view text, std::size_t max_bytes);

}  // namespace container
