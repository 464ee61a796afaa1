#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "base/core/time.h"
#include "base/ports/timers.h"
#include "containers/model/health/instance_judge.h"
#include "containers/model/state/state.h"
#include "containers/service/service.h"

namespace drivers {

/// The judges that have watched a stack's instances fail, by stack.
using StackJudges = std::map<std::string, container::InstanceJudge>;

/// All that a node knows at one moment: what an answer of its API is made of.
struct ApiMoment {
  container::StatePtr view;
  ContainerStatus status;
  core::Time now{};                             // On the clock that `status` speaks of.
  core::WallMs wall_ms = 0;                     // The same moment for people.
  std::shared_ptr<const StackJudges> judges{};  // May be null.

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
