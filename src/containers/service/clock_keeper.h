#pragma once

#include <functional>
#include <string>

#include "base/cluster/plausible_clock.h"
#include "base/cluster/problem.h"
#include "base/ports/timers.h"
#include "containers/service/node_requests.h"

namespace drivers {

using ClockRequest = NodeQuery<core::WallMs, NodeRequest::clock>;

/// Compares this node's clock with those of the other nodes. Use it on the logic thread.
class ClockKeeper {
 public:
  ClockKeeper(ports::Timers& timers, NodeRequests& requests, core::NodeId self,
              NodeRequests::View view);

  /// Asks each reachable node for its time, until it is cancelled.
  ports::Task<void> run();

  /// The time by which data is dated and deleted.
  core::PlausibleTime now() const { return clock_.now(read()); }

  /// Why nothing is deleted by age. Empty: no clock is known to differ.
  cluster::Problems problems() const;

  /// As of the last call of now(). Other nodes cannot tell, because reports leave the jump out.
  bool has_jumped() const;

  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  cluster::ClockReading read() const { return {timers_.now(), timers_.wall_now()}; }
  ports::Task<void> ask(core::NodeId node);

  ports::Timers& timers_;
  NodeRequests& requests_;
  const core::NodeId self_;
  NodeRequests::View view_;
  mutable cluster::PlausibleClock clock_;  // Each reading can reveal a jump.
  cluster::Nodes reports_;                 // Of the nodes that responded to the last request.
};

}  // namespace drivers
