#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace sim {

// The newest format level of each release in tools/releases.py. Stream level 1 is missing, because
// a node converts it before it starts.
inline constexpr auto kReleasedStreamLevels = std::to_array<std::uint32_t>({7, 10, 11});
inline constexpr auto kReleasedContainerLevels = std::to_array<std::uint32_t>({4, 7, 10});

/// The format level at which a seed's cluster is created. Every third seed takes the next of the
/// `released` levels from `oldest` to below `newest`. The others take `newest`.
inline std::uint32_t starting_level(std::uint64_t seed, std::span<const std::uint32_t> released,
                                    std::uint32_t oldest, std::uint32_t newest) {
  std::vector<std::uint32_t> earlier;
  for (const std::uint32_t level : released) {
    if (level >= oldest && level < newest) earlier.push_back(level);
  }
  return seed % 3 != 1 || earlier.empty() ? newest : earlier[seed / 3 % earlier.size()];
}

}  // namespace sim
