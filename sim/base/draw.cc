#include "sim/base/draw.h"

namespace sim {

core::Time draw_time(core::Random& random, core::Time least, core::Time most) {
  return least + core::Time(static_cast<std::int64_t>(
                     random.below(static_cast<std::uint64_t>((most - least).count()) + 1)));
}

}  // namespace sim
