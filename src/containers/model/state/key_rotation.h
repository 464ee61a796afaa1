#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/ids.h"

namespace container {

/// How a cluster comes to another authority and another sealing key (rule Q32, decision 35). No
/// node takes a step before all have taken the one before it. Stored.
enum class RotationStep : std::uint8_t {
  none,
  trust,   // Get the new keys: believe what they signed, open what they sealed.
  use,     // Show a certificate of the new authority, and seal with the new key.
  retire,  // Believe the former authority no more.
};

/// The one that is under way; as it is made here, there is none. No key is in it.
struct KeyRotation {
  std::string authority{};  // The certificate of the new one.
  RotationStep step = RotationStep::none;
  std::vector<core::NodeId> done{};  // Who has taken that step.
  bool operator==(const KeyRotation&) const = default;
};

struct State;

/// Who has yet to take the step that is due.
std::vector<core::NodeId> awaited_by_rotation(const State& state);

}  // namespace container
