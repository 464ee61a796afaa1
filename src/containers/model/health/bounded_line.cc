#include "containers/model/health/bounded_line.h"

#include <algorithm>
#include <array>
#include <utility>

#include "containers/model/compose/syntax/plain_text.h"

namespace container {
namespace {

/// `character` is valid UTF-8, whose bytes sort like its code points.
bool disturbs_line(std::string_view character) {
  constexpr auto kRanges = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"", "\x1F"},
      {"\x7F", "\xC2\x9F"},              // DEL and C1
      {"\xE2\x80\xA8", "\xE2\x80\xAE"},  // U+2028 to U+202E: separators and overrides
      {"\xE2\x81\xA6", "\xE2\x81\xA9"},  // U+2066 to U+2069: isolates
  });
  return std::ranges::any_of(kRanges, [character](const auto& range) {
    return range.first <= character && character <= range.second;
  });
}

}  // namespace

std::string bounded_line(std::string_view text, std::size_t max_bytes) {
  constexpr std::string_view kCut = "...";
  const std::size_t limit = text.size() <= max_bytes ? max_bytes : max_bytes - kCut.size();
  std::string line;
  while (!text.empty()) {
    const std::size_t size = compose::character_size(text);
    if (line.size() + std::max<std::size_t>(size, 1) > limit) return line.append(kCut);
    const std::string_view character = size == 0 ? "?" : text.substr(0, size);
    line += disturbs_line(character) ? " " : character;
    text.remove_prefix(character.size());
  }
  return line;
}

}  // namespace container
