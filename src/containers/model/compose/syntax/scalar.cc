#include "containers/model/compose/syntax/scalar.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <string>
#include <system_error>

#include "base/core/encoding/number.h"

namespace container::compose {
namespace {

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

/// Takes `0x`, `0o`, `0b` or the zero of an old octal number off the front.
int take_base(std::string_view& digits) {
  if (digits.size() < 2 || digits.front() != '0') return 10;
  const char mark = digits[1];
  int base = 8;
  if (mark == 'x' || mark == 'X') base = 16;
  if (mark == 'b' || mark == 'B') base = 2;
  digits.remove_prefix(is_digit(mark) ? 1 : 2);
  return base == 8 && !is_digit(mark) && mark != 'o' && mark != 'O' ? 0 : base;
}

/// As it is printed: -17, 18446744073709551615. None: no whole number, or one of more than 64 bits.
std::optional<std::string> yaml_integer(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  const int base = take_base(text);
  if (base == 0 || text.empty()) return std::nullopt;
  const auto value = core::parse_number<std::uint64_t>(text, base);
  if (!value || (is_negative && *value > std::uint64_t{1} << 63)) return std::nullopt;
  return (is_negative ? "-" : "") + std::to_string(*value);
}

/// [-+]? (digits [. digits] | . digits) [e [-+] digits]
bool looks_real(std::string_view text) {
  std::size_t at = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
  const auto digits = [&] {
    const std::size_t begin = at;
    while (at < text.size() && is_digit(text[at])) ++at;
    return at > begin;
  };
  const bool has_whole = digits();
  if (at < text.size() && text[at] == '.') {
    ++at;
    if (!digits() && !has_whole) return false;
  } else if (!has_whole) {
    return false;
  }
  if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
    ++at;
    if (at < text.size() && (text[at] == '-' || text[at] == '+')) ++at;
    if (!digits()) return false;
  }
  return at == text.size();
}

/// The shortest text that means the same, with an exponent only for what is very small or large.
std::optional<std::string> read_real(std::string_view text) {
  if (!looks_real(text)) return std::nullopt;
  if (text.front() == '+') text.remove_prefix(1);
  double value = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), value);
  if (read.ec != std::errc()) return std::nullopt;
  const double size = std::fabs(value);
  const bool is_extreme = size != 0 && (size < 1e-4 || size >= 1e21);
  std::array<char, 64> buffer{};
  const auto format = is_extreme ? std::chars_format::scientific : std::chars_format::fixed;
  const auto written = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, format);
  return std::string(buffer.data(), written.ptr);
}

Node scalar(Kind kind, std::string text, std::string_view written) {
  Node node;
  node.kind = kind;
  if (text != written) node.written = std::string(written);
  node.text = std::move(text);
  return node;
}

}  // namespace

Node read_plain(std::string_view text) {
  if (text == "true" || text == "True" || text == "TRUE") {
    return scalar(Kind::boolean, "true", text);
  }
  if (text == "false" || text == "False" || text == "FALSE") {
    return scalar(Kind::boolean, "false", text);
  }
  if (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL") return {};
  if (is_digit(text.front()) || text.front() == '-' || text.front() == '+' || text.front() == '.') {
    std::string digits;
    for (const char c : text) {
      if (c != '_') digits += c;
    }
    if (auto integer = yaml_integer(digits)) {
      return scalar(Kind::integer, std::move(*integer), text);
    }
    if (auto real = read_real(digits)) return scalar(Kind::real, std::move(*real), text);
  }
  return scalar(Kind::text, std::string(text), text);
}

}  // namespace container::compose
