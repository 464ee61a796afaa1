#pragma once

#include "base/core/random.h"
#include "base/core/time.h"

namespace sim {

/// What runs draw from their seeds.

core::Time draw_time(core::Random& random, core::Time least, core::Time most);

}  // namespace sim
