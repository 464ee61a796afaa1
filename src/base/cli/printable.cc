#include "base/cli/printable.h"

#include <fmt/format.h>

#include <bit>

namespace app {
namespace {

/// The first UTF-8 sequence of a non-empty text, or its first byte if the sequence is incomplete.
std::string_view first_character(std::string_view text) {
  const auto leading_ones = [text](std::size_t at) {
    return static_cast<std::size_t>(std::countl_one(static_cast<unsigned char>(text[at])));
  };
  const std::size_t size = leading_ones(0);
  bool is_sequence = size >= 2 && size <= 4 && size <= text.size();
  for (std::size_t at = 1; is_sequence && at < size; ++at) is_sequence = leading_ones(at) == 1;
  return text.substr(0, is_sequence ? size : 1);
}

bool is_terminal_control(std::string_view character) {
  if (character.size() > 1 && character.front() != '\xc2') return false;
  const auto code = static_cast<unsigned char>(character.back());
  return (code < 0x20 && code != '\n' && code != '\t') || (code >= 0x7f && code <= 0x9f);
}

}  // namespace

std::string printable(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const std::string_view character = first_character(text);
    text.remove_prefix(character.size());
    if (!is_terminal_control(character)) {
      result += character;
      continue;
    }
    for (const char byte : character) {
      result += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
    }
  }
  return result;
}

std::string printable_line(std::string text) {
  for (char& c : text) {
    if (c == '\n' || c == '\r' || c == '\t') c = ' ';
  }
  return printable(text);
}

}  // namespace app
