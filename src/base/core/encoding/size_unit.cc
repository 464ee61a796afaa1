#include "base/core/encoding/size_unit.h"

#include <fmt/format.h>

#include "base/core/encoding/ascii.h"

namespace core {

std::optional<unsigned> size_unit_shift(std::string_view suffix) {
  const std::string unit = lower_case(suffix);
  if (unit.empty() || unit == "b") return 0;
  const std::size_t power = std::string_view("kmgtp").find(unit.front());
  const std::string_view rest = std::string_view(unit).substr(1);
  if (power == std::string_view::npos || (!rest.empty() && rest != "b" && rest != "ib")) return {};
  return 10 * static_cast<unsigned>(power + 1);
}

std::string size_text(std::uint64_t bytes, SizeStyle style) {
  const bool is_prose = style == SizeStyle::prose;
  if (is_prose && bytes < 1024) return fmt::format("{} B", bytes);
  std::string_view prefixes = is_prose ? "KMGTP" : "MG";
  double value = static_cast<double>(bytes) / (is_prose ? 1 << 10 : 1 << 20);
  for (; value >= 1024 && prefixes.size() > 1; prefixes.remove_prefix(1)) value /= 1024;
  return fmt::format("{:.1f}{}{}iB", value, is_prose ? " " : "", prefixes.front());
}

}  // namespace core
