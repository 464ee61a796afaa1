#include "containers/model/network/ipv4.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"

namespace container {

std::string ipv4_text(Ipv4 address) {
  return fmt::format("{}.{}.{}.{}", address >> 24, address >> 16 & 255, address >> 8 & 255,
                     address & 255);
}

std::string text_of(const Subnet& subnet) {
  return fmt::format("{}/{}", ipv4_text(subnet.first), subnet.prefix);
}

std::optional<Ipv4> parse_ipv4(std::string_view text) {
  Ipv4 address = 0;
  for (int part = 0; part < 4; ++part) {
    const std::size_t end = part == 3 ? text.size() : text.find('.');
    if (end == std::string_view::npos) return std::nullopt;
    const auto number = core::parse_number<std::uint8_t>(text.substr(0, end));
    // Other programs read a leading zero as octal.
    if (!number || (end > 1 && text.front() == '0')) return std::nullopt;
    address = address << 8 | *number;
    if (part < 3) text.remove_prefix(end + 1);
  }
  return address;
}

std::optional<Subnet> parse_subnet(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto first = parse_ipv4(text.substr(0, slash));
  const auto prefix = core::parse_number<std::uint32_t>(text.substr(slash + 1));
  if (!first || !prefix || *prefix > 32) return std::nullopt;
  return Subnet{*first, *prefix};
}

}  // namespace container
