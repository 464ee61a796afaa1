#pragma once

#include <string>
#include <string_view>

namespace core {

// Text as protocols and files have it: letters of ASCII, whatever the locale.

bool equal_without_case(std::string_view a, std::string_view b);

/// Without the leading and trailing characters that are in `blanks`.
std::string_view trimmed(std::string_view text, std::string_view blanks = " \t");

std::string lower_case(std::string_view text);

/// Whether the text is not empty, and has only letters, digits and characters of `punctuation`.
bool is_plain_word(std::string_view text, std::string_view punctuation);

/// Whether the text has a byte below 0x20, or DEL.
bool has_controls(std::string_view text);

}  // namespace core
