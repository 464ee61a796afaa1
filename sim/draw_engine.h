#pragma once

#include "core/random.h"
#include "drivers/engine/options.h"

namespace sim {

/// Draws small caches, uploads and merges, so that a run of seconds covers what takes hours on real
/// machines.
void draw_engine(core::Random& random, drivers::EngineOptions& engine);

}  // namespace sim
