#include "containers/service/api/discovery/label_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <utility>

namespace drivers::discovery {
namespace {

constexpr std::size_t kMaxQuotedBytes = 120;
constexpr double kMaxDurationSec = 200.0 * 365 * 24 * 3600;  // Go's durations end at 292 years.
constexpr std::string_view kDecimalCharacters = "0123456789.";

std::optional<double> seconds_in_unit(std::string_view unit) {
  constexpr std::pair<std::string_view, double> kUnits[] = {
      {"ns", 1e-9}, {"us", 1e-6}, {"\u00b5s", 1e-6}, {"\u03bcs", 1e-6},
      {"ms", 1e-3}, {"s", 1},     {"m", 60},         {"h", 3600}};
  for (const auto& [name, seconds] : kUnits) {
    if (name == unit) return seconds;
  }
  return std::nullopt;
}

/// Removes the text before `end` and returns it.
std::string_view take_front(std::string_view& text, std::size_t end) {
  const std::string_view front = text.substr(0, end);
  text.remove_prefix(front.size());
  return front;
}

template <class Number>
std::optional<Number> parse_entire(std::string_view text) {
  Number number{};
  const char* begin = text.data();
  const auto [end, error] = std::from_chars(begin, begin + text.size(), number);
  if (error != std::errc{} || end != begin + text.size()) return std::nullopt;
  return number;
}

}  // namespace

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;; text.remove_prefix(1)) {
    parts.push_back(take_front(text, text.find(separator)));
    if (text.empty()) return parts;
  }
}

std::string quoted_label(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text.substr(0, kMaxQuotedBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    quoted += byte >= ' ' && byte <= '~' ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
  }
  return quoted + (text.size() > kMaxQuotedBytes ? "...'" : "'");
}

std::optional<std::u32string> decode_utf8(std::string_view text) {
  constexpr char32_t kLowestOfLength[] = {0, 0, 0x80, 0x800, 0x10000};
  std::u32string decoded;
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text[0]);
    const auto ones = static_cast<std::size_t>(std::countl_one(first));
    const std::size_t length = std::max<std::size_t>(ones, 1);
    if (ones == 1 || ones > 4 || text.size() < length) return std::nullopt;
    char32_t point = first & (0x7fU >> ones);
    for (const char c : take_front(text, length).substr(1)) {
      const auto byte = static_cast<unsigned char>(c);
      if ((byte & 0xc0) != 0x80) return std::nullopt;
      point = point << 6 | (byte & 0x3fU);
    }
    const bool is_surrogate = point >= 0xd800 && point <= 0xdfff;
    if (point < kLowestOfLength[length] || point > 0x10ffff || is_surrogate) return std::nullopt;
    decoded += point;
  }
  return decoded;
}

std::optional<bool> parse_label_bool(std::string_view text) {
  for (const char* word : {"1", "t", "T", "true", "True", "TRUE"}) {
    if (text == word) return true;
  }
  for (const char* word : {"0", "f", "F", "false", "False", "FALSE"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

std::optional<std::int64_t> parse_label_int(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  return parse_entire<std::int64_t>(text);
}

bool is_label_duration(std::string_view text) {
  if (const auto seconds = parse_label_int(text)) {
    return std::abs(static_cast<double>(*seconds)) <= kMaxDurationSec;
  }
  if (text.starts_with('+') || text.starts_with('-')) text.remove_prefix(1);
  double total_sec = 0;
  do {
    const auto number =
        parse_entire<double>(take_front(text, text.find_first_not_of(kDecimalCharacters)));
    const auto unit = seconds_in_unit(take_front(text, text.find_first_of(kDecimalCharacters)));
    if (!number || !unit) return false;
    total_sec += *number * *unit;
  } while (!text.empty());
  return total_sec <= kMaxDurationSec;
}

std::optional<std::uint16_t> parse_label_port(std::string_view text) {
  const auto port = parse_entire<std::uint16_t>(text);
  return port == 0 ? std::nullopt : port;
}

}  // namespace drivers::discovery
