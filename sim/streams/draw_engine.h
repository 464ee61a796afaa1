#pragma once

#include "base/core/random.h"
#include "streams/engine/options.h"

namespace sim {

/// Draws small caches, uploads and merges, so that a run of seconds covers what takes hours on real
/// machines.
void draw_engine(core::Random& random, drivers::EngineOptions& engine);

}  // namespace sim
