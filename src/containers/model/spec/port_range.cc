#include "containers/model/spec/port_range.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"

namespace container {
namespace {

/// Removes the last separator and the text after it, and returns that text.
std::string_view take_last_part(std::string_view& text, char separator) {
  const std::size_t at = text.rfind(separator);
  const std::string_view part = text.substr(at + 1);
  text = text.substr(0, at == std::string_view::npos ? 0 : at);
  return part;
}

std::string port_numbers_text(int first, int count) {
  if (first == 0) return "";
  return count == 1 ? std::to_string(first) : fmt::format("{}-{}", first, first + count - 1);
}

}  // namespace

std::string port_range_text(const PortRange& range) {
  return fmt::format("{}{}{}:{}/{}", range.address, range.address.empty() ? "" : ":",
                     port_numbers_text(range.published, range.count),
                     port_numbers_text(range.target, range.count), range.protocol);
}

PortRange parse_port_text(std::string_view text) {
  PortRange range;
  range.protocol = take_last_part(text, '/');
  range.target = core::parse_number<int>(take_last_part(text, ':')).value_or(0);
  range.published = core::parse_number<int>(take_last_part(text, ':')).value_or(0);
  range.address = text;
  return range;
}

}  // namespace container
