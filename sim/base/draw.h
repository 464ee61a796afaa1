#pragma once

#include "base/core/random.h"
#include "base/core/time.h"

namespace sim {

/// A random duration between `least` and `most`.
core::Time draw_time(core::Random& random, core::Time least, core::Time most);

}  // namespace sim
