#include "base/core/identity.h"

#include <fmt/format.h>

#include <charconv>

namespace core {
namespace {

constexpr std::size_t kDigits = 16;  // Of each half.

std::string text_of(std::uint64_t high, std::uint64_t low) {
  return fmt::format("{:016x}{:016x}", high, low);
}

}  // namespace

std::string text_of(ClusterIdentity identity) {
  return text_of(identity.high, identity.low);
}

std::string text_of(StoreId id) {
  return text_of(id.high, id.low);
}

std::optional<ClusterIdentity> parse_cluster_identity(std::string_view text) {
  if (text.size() != 2 * kDigits) return std::nullopt;
  ClusterIdentity identity;
  std::from_chars(text.data(), text.data() + kDigits, identity.high, 16);
  std::from_chars(text.data() + kDigits, text.data() + text.size(), identity.low, 16);
  // Whatever is not the one way to write it is refused: two names must never mean one thing.
  if (text_of(identity) != text) return std::nullopt;
  return identity;
}

}  // namespace core
