#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

/// The first rule that the state breaks, in words; empty: none. Whatever apply made holds them, so
/// that a snapshot which does not is damaged. Above all: no two runs that exclude each other may
/// both be running (rule Q28).
std::string check_state(const State& state);

}  // namespace container
