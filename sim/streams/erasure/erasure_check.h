#pragma once

#include <string>

#include "sim/streams/store.h"
#include "streams/engine/options.h"
#include "streams/model/state/view.h"

namespace sim {

/// Names a pending erasure, or a trimmed or deleted record that a data object still has. Empty if
/// there is none, or if `engine` does not erase within the time of a simulation.
std::string find_unerased(const stream::View& view, const SimStore& store,
                          const drivers::EngineOptions& engine);

}  // namespace sim
