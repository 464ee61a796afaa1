#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace core {

// Names that nobody has to agree on: 128 bits drawn at random, 32 hexadecimal digits as text. Zero
// is no identity: what is not known yet. Rule P08.

/// Which cluster something belongs to. Drawn by who founds it and fixed by the log's first entry;
/// whatever outlives a process repeats it, so that two clusters cannot take each other's bytes for
/// their own.
struct ClusterIdentity {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  auto operator<=>(const ClusterIdentity&) const = default;

  bool is_known() const { return high != 0 || low != 0; }
};

/// One directory or bucket, wherever it is mounted and however it is reached. In its marker.
struct StoreId {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  auto operator<=>(const StoreId&) const = default;

  bool is_known() const { return high != 0 || low != 0; }
};

std::string text_of(ClusterIdentity identity);
std::string text_of(StoreId id);

/// None: not exactly 32 lower-case hexadecimal digits.
std::optional<ClusterIdentity> parse_cluster_identity(std::string_view text);

}  // namespace core
