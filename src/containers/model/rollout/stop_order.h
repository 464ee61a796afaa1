#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/core/time.h"
#include "containers/model/state/state.h"

namespace container {

// When a whole stack stops, a service stops before the services that it depends on.

/// The time, beyond its grace period, that a run gets to stop and have that confirmed.
inline constexpr std::uint64_t kStopConfirmationMs = 5'000;

/// Sets LeavingRow::stops_after and stop_wait_ms for the runs of `stack` that the entry being
/// applied has withdrawn, if the stack has the compose defaults.
void order_stops(State& state, const std::string& stack);

/// Limits how long a node's leaving runs wait for their dependents. It uses only that node's clock.
class StopOrder {
 public:
  /// Starts the wait of each run that is new in the view.
  void look(const State& state, core::NodeId self, core::Time now);

  /// When the run stops at the latest, if a dependent on a reachable node has not stopped yet.
  std::optional<core::Time> held_until(const State& state, const Run& run, core::Time now) const;

 private:
  std::map<Run, core::Time> deadlines_;
};

}  // namespace container
