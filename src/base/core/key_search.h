#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>

namespace core {

/// How many of `keys`, which ascend strictly, are not greater than `key`.
///
/// Ids are given out one after the other, so those in a node of a tree are mostly a power of two
/// apart: the place is computed from the first two, and searched only if it is not that one.
template <class K, class Key>
[[gnu::always_inline]] inline std::size_t count_up_to(std::span<const K> keys, const Key& key) {
  if constexpr (std::is_enum_v<K>) {
    if (keys.size() >= 2) {
      if (key < keys[0]) return 0;
      const auto first = static_cast<std::uint64_t>(keys[0]);
      const int step = std::countr_zero(static_cast<std::uint64_t>(keys[1]) - first);
      const std::size_t last = keys.size() - 1;
      const std::size_t at = std::min((static_cast<std::uint64_t>(key) - first) >> step, last);
      if (!(key < keys[at]) && (at == last || key < keys[at + 1])) return at + 1;
    }
  }
  return static_cast<std::size_t>(std::upper_bound(keys.begin(), keys.end(), key) - keys.begin());
}

}  // namespace core
