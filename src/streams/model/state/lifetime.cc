#include "streams/model/state/lifetime.h"

#include <algorithm>

namespace stream {

core::WallMs ttl_ms(const StreamRow& row) {
  // 2^40 seconds is beyond any calendar and keeps sums with a clock's time in range.
  constexpr std::uint64_t kForever = std::uint64_t{1} << 40;
  return static_cast<core::WallMs>(std::min(*row.config.ttl_s, kForever) * 1000);
}

core::WallMs slack_ms(const StreamRow& row, core::WallMs least_ms) {
  return std::max(ttl_ms(row) / 10, least_ms);
}

core::WallMs last_unheard_use(const StreamRow& row, core::WallMs least_slack_ms,
                              core::WallMs until) {
  core::WallMs latest = 0;  // A command may say any time.
  if (__builtin_add_overflow(row.touched_ms, slack_ms(row, least_slack_ms), &latest)) return until;
  return std::min(latest, until);
}

}  // namespace stream
