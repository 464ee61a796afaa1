#pragma once

#include "base/cluster/heartbeat_clock.h"
#include "base/ports/task.h"

namespace drivers {

class Engine;
struct NodeOptions;

/// The background work for balancing in a cluster. Every node reports its timeouts and traffic,
/// and logs a warning if timeouts differ. The lease holder empties draining nodes, and balances
/// the cluster if that is switched on.
///
/// Runs until it is cancelled. The arguments must outlive it.
ports::Task<void> run_balancer(Engine& engine, const cluster::HeartbeatClock& clock,
                               const NodeOptions& options);

}  // namespace drivers
