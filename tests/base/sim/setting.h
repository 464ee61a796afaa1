#pragma once

#include <cstdint>
#include <cstdlib>

namespace sim {

/// A number from the environment, such as SIM_SEED or SIM_SEEDS (docs/internals/simulation.md).
inline std::uint64_t setting(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

}  // namespace sim
