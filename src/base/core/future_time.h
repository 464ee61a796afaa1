#pragma once

#include "base/core/time.h"

namespace core {

/// Whether a stored time is too far ahead for ordinary skew between nodes, so a clock was wrong.
constexpr bool is_from_the_future(WallMs stored_ms, WallMs now_ms) {
  constexpr WallMs kMaxSkewMs = 60'000;
  return stored_ms > now_ms + kMaxSkewMs;
}

}  // namespace core
