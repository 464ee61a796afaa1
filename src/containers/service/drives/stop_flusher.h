#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "containers/model/drives/pending_stops.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/service/drives/drive_tracker.h"

namespace drivers {

/// Flushes the writes of stopped runs, and withholds their confirmations until that has succeeded.
class StopFlusher {
 public:
  StopFlusher(const ContainerNodePorts& ports, const DriveTracker& drives, core::NodeId self)
      : ports_(ports), drives_(drives), self_(self) {}

  /// Advances the timeouts and starts flushes. Returns whether a withheld run can be confirmed now.
  bool look(const container::State& view);

  /// Takes in runs that have stopped, and returns those that may be confirmed.
  std::vector<container::StoppedRun> confirmable(const container::State& view,
                                                 std::vector<container::StoppedRun> stopped);

  /// Call it after look() with the same view.
  std::map<std::string, container::FenceCause> needed_fences(
      const container::State& view, const std::set<container::Run>& unkillable) const {
    return stops_.needed_fences(facts(view), unkillable);
  }

  std::function<void()> on_flushed = [] {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  container::StopFacts facts(const container::State& view) const;
  void start_flushes(const container::State& view);
  ports::Task<void> flush(std::string drive, container::FlushBatch batch);

  const ContainerNodePorts& ports_;
  const DriveTracker& drives_;
  const core::NodeId self_;
  container::PendingStops stops_;
  std::set<container::Run> withheld_;
  std::set<std::string> flushing_;
};

}  // namespace drivers
