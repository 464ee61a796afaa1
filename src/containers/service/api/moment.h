#pragma once

#include <algorithm>

#include "base/core/time.h"
#include "base/ports/timers.h"
#include "containers/model/state/state.h"
#include "containers/service/service.h"

namespace drivers {

/// All that a node knows at one moment: what an answer of its API is made of.
struct ApiMoment {
  container::StatePtr view;
  ContainerStatus status;
  core::Time now{};          // On the clock that `status` speaks of.
  core::WallMs wall_ms = 0;  // The same moment for people.

  /// The time with which stored dates are compared.
  core::WallMs date_ms() const { return std::max(wall_ms, status.date_ms); }
};

/// Only for the logic thread.
inline ApiMoment moment_of(const ContainerService& service, const ports::Timers& timers) {
  return {.view = service.view(),
          .status = service.status(),
          .now = timers.now(),
          .wall_ms = timers.wall_now()};
}

}  // namespace drivers
