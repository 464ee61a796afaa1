#include "base/core/encoding/size_unit.h"

#include <string>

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

}  // namespace core
