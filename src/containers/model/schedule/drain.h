#pragma once

#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

/// What becomes of a node's instances if the node is drained or removed.
struct DrainForecast {
  struct Stranded {
    InstanceKey instance;
    std::string why;
  };
  std::vector<InstanceKey> moving;  // Another node can run them.
  std::vector<Stranded> stranded;   // They stop, and no other node can run them.
};

/// Applies the scheduler's plans to a copy of the state, as if all containers stopped at once.
void schedule_until_settled(State& state);

/// Runs the scheduler on a copy of the state in which `node` is drained and its containers have
/// stopped. Includes instances that have left the node and still wait for another one. `node` must
/// be a member.
DrainForecast forecast_drain(const State& state, core::NodeId node);

}  // namespace container
