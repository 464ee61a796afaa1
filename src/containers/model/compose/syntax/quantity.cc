#include "containers/model/compose/syntax/quantity.h"

#include <charconv>
#include <cmath>
#include <string>
#include <system_error>

#include "base/core/encoding/size_unit.h"

namespace container::compose {
namespace {

using core::Errc;
using core::fail;

constexpr double kMost = 9e18;  // What fits into 63 bits.

/// Takes a number that is not negative off the front; below 0: there is none.
double take_number(std::string_view& text) {
  double value = -1;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), value);
  if (read.ec != std::errc() || !(value >= 0) || std::isinf(value)) return -1;
  text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
  return value;
}

}  // namespace

core::Result<std::uint64_t> parse_size(std::string_view text) {
  const double number = take_number(text);
  if (text.starts_with(' ')) text.remove_prefix(1);
  const auto shift = core::size_unit_shift(text);
  if (number < 0 || !shift) return fail(Errc::invalid, "must be a size such as 512m or 1gb");
  const double bytes = std::ldexp(number, static_cast<int>(*shift));
  if (bytes > kMost) return fail(Errc::invalid, "is too large");
  return static_cast<std::uint64_t>(bytes);
}

core::Result<std::uint64_t> parse_cpus(std::string_view text) {
  const double number = take_number(text);
  if (number < 0 || !text.empty() || number > 1e6) {
    return fail(Errc::invalid, "must be a number of CPUs such as 0.5 or 2");
  }
  return static_cast<std::uint64_t>(std::llround(number * 1e9));
}

}  // namespace container::compose
