#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "base/core/time.h"

namespace core {

// Durations as people write them: `250ms`, `30s`, `10m`, `1h30m`, `1.5s`. Milliseconds, since
// nothing that is configured needs less.

/// Whole ones, rounded down; 0 for less than no time.
constexpr std::uint64_t ms_of(Time time) {
  return time < Time(0) ? 0 : static_cast<std::uint64_t>(time / std::chrono::milliseconds(1));
}

/// The shortest text that parse_duration_ms() reads back: `90s` is `1m30s`, 0 is `0s`.
std::string duration_text(std::uint64_t ms);

/// A measured duration for people to read: `250 ms`, `4 s`, `1 min 30 s`, `3 h`, `2 d 5 h`. It is
/// rounded to the nearest unit shown, and parse_duration_ms() does not read it back.
std::string rounded_duration_text(std::uint64_t ms);

/// Numbers with a unit (w, d, h, m, s, ms, us, ns) one after the other; fractions are fine, and
/// less than a millisecond is rounded up. invalid: the context is the rule alone ("must be ...").
Result<std::uint64_t> parse_duration_ms(std::string_view text);

/// Like parse_duration_ms(), but a number alone has the unit `bare_unit`, such as "s". The result
/// is rounded down to microseconds.
Result<Time> parse_duration(std::string_view text, std::string_view bare_unit);

}  // namespace core
