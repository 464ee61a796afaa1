#include "base/core/encoding/duration.h"

#include <fmt/format.h>

#include <array>
#include <cmath>

namespace core {
namespace {

struct Unit {
  std::string_view name;
  double ms;
};

/// Longer names first where one begins with another.
constexpr std::array<Unit, 8> kUnits{{{"ms", 1},
                                      {"us", 1e-3},
                                      {"ns", 1e-6},
                                      {"w", 604'800'000},
                                      {"d", 86'400'000},
                                      {"h", 3'600'000},
                                      {"m", 60'000},
                                      {"s", 1'000}}};
constexpr std::string_view kRule = "must be a duration such as 250ms, 30s, 10m or 1h30m";
constexpr double kLongestMs = 1e14;  // Three thousand years: what a double counts exactly.

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

/// Takes a number with an optional fraction off the front of `text`; below 0: there is none.
double take_number(std::string_view& text) {
  double value = 0;
  double place = 0;  // Of the next digit behind the point; 0: still before it.
  std::size_t digits = 0;
  while (!text.empty() && (is_digit(text.front()) || (text.front() == '.' && place == 0))) {
    if (text.front() == '.') {
      place = 0.1;
    } else if (place == 0) {
      value = value * 10 + (text.front() - '0');
      ++digits;
    } else {
      value += place * (text.front() - '0');
      place /= 10;
      ++digits;
    }
    text.remove_prefix(1);
  }
  return digits == 0 ? -1 : value;
}

const Unit* take_unit(std::string_view& text) {
  for (const Unit& unit : kUnits) {
    if (!text.starts_with(unit.name)) continue;
    text.remove_prefix(unit.name.size());
    return &unit;
  }
  return nullptr;
}

Result<double> sum_ms(std::string_view text) {
  if (text == "0") return 0;
  if (text.empty()) return fail(Errc::invalid, std::string(kRule));
  double sum = 0;
  while (!text.empty()) {
    const double number = take_number(text);
    const Unit* unit = take_unit(text);
    if (number < 0 || unit == nullptr) return fail(Errc::invalid, std::string(kRule));
    sum += number * unit->ms;
    if (sum > kLongestMs) return fail(Errc::invalid, "must be shorter than 3,000 years");
  }
  return sum;
}

}  // namespace

std::string duration_text(std::uint64_t ms) {
  if (ms == 0) return "0s";
  std::string text;
  const auto add = [&](std::uint64_t unit_ms, const char* name) {
    if (ms >= unit_ms) text += fmt::format("{}{}", ms / unit_ms, name);
    ms %= unit_ms;
  };
  add(3'600'000, "h");
  add(60'000, "m");
  add(1'000, "s");
  add(1, "ms");
  return text;
}

std::string rounded_duration_text(std::uint64_t ms) {
  const auto rounded = [ms](std::uint64_t unit) { return ms / unit + (ms % unit * 2 >= unit); };
  const auto two_units = [](std::uint64_t count, std::uint64_t per_large, const char* large,
                            const char* small) {
    const std::string text = fmt::format("{} {}", count / per_large, large);
    return count % per_large == 0 ? text : fmt::format("{} {} {}", text, count % per_large, small);
  };
  if (ms < 1'000) return fmt::format("{} ms", ms);
  const std::uint64_t seconds = rounded(1'000);
  if (seconds < 60) return fmt::format("{} s", seconds);
  if (seconds < 3'600) return two_units(seconds, 60, "min", "s");
  const std::uint64_t minutes = rounded(60'000);
  if (minutes < 1'440) return two_units(minutes, 60, "h", "min");
  return two_units(rounded(3'600'000), 24, "d", "h");
}

Result<std::uint64_t> parse_duration_ms(std::string_view text) {
  TRY(const double sum, sum_ms(text));
  // What a fraction such as 0.1s loses in binary must not round up.
  return static_cast<std::uint64_t>(std::ceil(sum - 1e-6));
}

Result<Time> parse_duration(std::string_view text, std::string_view bare_unit) {
  const bool is_bare = !text.empty() && is_digit(text.front()) && is_digit(text.back()) &&
                       text.find_first_not_of("0123456789.") == std::string_view::npos;
  TRY(const double sum, sum_ms(std::string(text).append(is_bare ? bare_unit : "")));
  // The binary error of a decimal fraction must not round down.
  return Time(static_cast<Time::rep>(sum * 1'000 + 0.01));
}

}  // namespace core
