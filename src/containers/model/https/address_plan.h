#pragma once

#include <optional>

#include "containers/model/state/state.h"

namespace container {

/// The claim or release that node `self` should propose. A working holder keeps the address, and
/// otherwise the first node that claims it gets it.
std::optional<ClaimAddress> plan_address(const State& state, core::NodeId self, bool has_command);

}  // namespace container
