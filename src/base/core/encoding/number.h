#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace core {

/// All of `text` as a number: digits, and a minus in front where `Number` is signed. None: there is
/// anything else, a plus or a space too, or more than `Number` holds.
template <class Number>
std::optional<Number> parse_number(std::string_view text, int base = 10) {
  Number number{};
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

}  // namespace core
