#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace container {

/// An IPv4 address in host byte order.
using Ipv4 = std::uint32_t;

constexpr Ipv4 make_ipv4(std::uint32_t a, std::uint32_t b, std::uint32_t c, std::uint32_t d) {
  return a << 24 | b << 16 | c << 8 | d;
}

/// A block of addresses such as 10.84.0.0/22. Stored.
struct Subnet {
  Ipv4 first = 0;
  std::uint32_t prefix = 32;
  auto operator<=>(const Subnet&) const = default;

  /// Whether the prefix is at most 32 and `first` is the start of its block. The other members
  /// require this.
  bool is_valid() const { return prefix <= 32 && first % size() == 0; }
  std::uint64_t size() const { return std::uint64_t{1} << (32 - prefix); }
  Ipv4 last() const { return static_cast<Ipv4>(first + size() - 1); }
  bool contains(Ipv4 address) const { return first <= address && address <= last(); }
  bool overlaps(const Subnet& other) const {
    return contains(other.first) || other.contains(first);
  }
};

std::string ipv4_text(Ipv4 address);
std::string text_of(const Subnet& subnet);

/// Accepts only the dotted form with four decimal numbers.
std::optional<Ipv4> parse_ipv4(std::string_view text);

/// Accepts ADDRESS/PREFIX. The result is not is_valid() if the address is inside its block.
std::optional<Subnet> parse_subnet(std::string_view text);

}  // namespace container
