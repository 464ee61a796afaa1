#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

/// The first rule about the cluster network that the state breaks; empty: none. Above all, no
/// address has two holders and no subnets overlap.
std::string check_network(const State& state);

}  // namespace container
