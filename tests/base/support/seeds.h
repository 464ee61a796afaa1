#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace sim {

/// How often the runs of a simulation reached each fault or code path.
using Reached = std::map<std::string, std::uint64_t>;

struct SeedRange {
  std::uint64_t first = 1;
  std::uint64_t count = 0;
};

/// `count` seeds from SIM_FIRST on, or only SIM_SEED if that is set.
SeedRange first_seeds(std::uint64_t count);

/// Like first_seeds(), but SIM_SEEDS overrides `count`. A slow simulation divides either by `cost`.
SeedRange chosen_seeds(std::uint64_t count, std::uint64_t cost = 1);

/// Runs every seed, also after one has failed an assertion or crashed. It then fails the current
/// test with the list of all failed seeds. With --gtest_fail_fast it stops at the first one.
///
/// `run` may be called in a child process, so it must report only through assertions and its second
/// argument. Returns the number of seeds, or 0 if any failed.
std::uint64_t run_seeds(SeedRange seeds, Reached& reached,
                        const std::function<void(std::uint64_t, Reached&)>& run);

}  // namespace sim
