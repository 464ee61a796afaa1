#include "containers/model/compose/syntax/plain_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "containers/model/compose/limits.h"

namespace container::compose {

std::size_t character_size(std::string_view text) {
  const auto byte = [&](std::size_t at) { return static_cast<std::uint8_t>(text[at]); };
  const std::uint8_t first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t size = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
  if (first < 0xC2 || first > 0xF4 || text.size() < size) return 0;
  for (std::size_t at = 1; at < size; ++at) {
    if ((byte(at) & 0xC0) != 0x80) return 0;
  }
  // Longer than need be, half a surrogate pair, or beyond the last character.
  const std::uint8_t second = byte(1);
  const bool is_odd = (first == 0xE0 && second < 0xA0) || (first == 0xED && second > 0x9F) ||
                      (first == 0xF0 && second < 0x90) || (first == 0xF4 && second > 0x8F);
  return is_odd ? 0 : size;
}

namespace {

bool is_control(char c) {
  const auto byte = static_cast<std::uint8_t>(c);
  return (byte < 0x20 && c != '\n' && c != '\t') || byte == 0x7F;
}

Message refusal(std::string_view before, std::string text) {
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const auto begin = before.rfind('\n');
  const std::size_t column = before.size() - (begin == std::string_view::npos ? 0 : begin + 1) + 1;
  return {Severity::error, static_cast<int>(line), static_cast<int>(column), "", std::move(text)};
}

}  // namespace

std::expected<std::string, Message> plain_text(std::string_view text) {
  if (text.size() > kMostText) {
    return std::unexpected(Message{
        Severity::error, 0, 0, "",
        fmt::format("the file exceeds the limit of {} bytes: shorten or split it", kMostText)});
  }
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  std::string plain;
  plain.reserve(text.size());
  while (!text.empty()) {
    const std::size_t size = character_size(text);
    if (size == 0) return std::unexpected(refusal(plain, "the file is not valid UTF-8"));
    if (text.front() == '\r') {
      if (!text.starts_with("\r\n")) plain += '\n';
    } else if (is_control(text.front())) {
      const auto byte = static_cast<unsigned>(text.front());
      return std::unexpected(
          refusal(plain, fmt::format("control character {:#04x} is not allowed", byte)));
    } else {
      plain += text.substr(0, size);
    }
    text.remove_prefix(size);
  }
  return plain;
}

std::optional<Message> find_no_break_space(std::string_view text) {
  constexpr std::string_view kSpace = "\xC2\xA0";
  constexpr std::size_t kNone = std::string_view::npos;
  for (std::size_t at = text.find(kSpace); at != kNone; at = text.find(kSpace, at + 1)) {
    const std::string_view before = text.substr(0, at);
    const std::size_t last = before.find_last_not_of(' ');
    const bool indents = last == kNone || before[last] == '\n';
    if (indents || before.ends_with(':') || before.ends_with('-')) {
      return refusal(before,
                     "this line has a no-break space (U+00A0), which YAML does not treat as a "
                     "space: replace it with an ordinary space");
    }
  }
  return std::nullopt;
}

}  // namespace container::compose
