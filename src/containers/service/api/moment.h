#pragma once

#include "base/core/time.h"
#include "containers/model/state/state.h"
#include "containers/service/service.h"

namespace drivers {

/// All that a node knows at one moment: what an answer of its API is made of.
struct ApiMoment {
  container::StatePtr view;
  ContainerStatus status;
  core::Time now{};          // On the clock that `status` speaks of.
  core::WallMs wall_ms = 0;  // The same moment for people.
};

}  // namespace drivers
