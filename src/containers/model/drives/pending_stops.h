#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/core/time.h"
#include "containers/model/state/state.h"

namespace container {

struct StopFacts {
  const State& state;
  core::NodeId self{};
  const std::map<std::string, Drive>& responding;
  /// Also the drives that stall. The node has lost all others.
  const std::map<std::string, Drive>& lasting;
  core::Time now{};
};

/// The stopped runs whose writes one flush covers, and their paths.
struct FlushBatch {
  std::set<Run> runs;
  std::set<std::string> paths;
};

/// Follows a node's withdrawn writers through their stop and the flush of each of their drives.
/// No timeout advances while one of a run's drives stalls.
class PendingStops {
 public:
  /// Call it with the current facts before the other methods.
  void look(const StopFacts& facts);

  /// No process of the run is left, and it will never start again.
  void on_stopped(const Run& run, core::Time now);
  void on_flushed(const std::string& drive, const FlushBatch& batch);

  /// By drive.
  std::map<std::string, FlushBatch> due_flushes(const State& state) const;

  /// Whether the node may propose ConfirmStopped for a stopped run.
  bool may_confirm(const StopFacts& facts, const Run& run) const;
  /// The drives on which the run has claims and may have cached writes.
  std::set<std::string> unflushed_drives(const State& state, const Run& run) const;

  /// The mounts to fence, because a stop or flush has timed out and another node could take over.
  /// `unkillable`: the runs that have survived a kill.
  std::map<std::string, FenceCause> needed_fences(const StopFacts& facts,
                                                  const std::set<Run>& unkillable) const;

 private:
  struct Row {
    core::Time since{};  // The withdrawal, or the end of the latest stall.
    std::optional<core::Time> stopped = std::nullopt;
    std::set<std::string> flushed = {};
  };

  bool has_timed_out(const StopFacts& facts, const Run& run, const std::string& drive,
                     bool is_unkillable) const;

  std::map<Run, Row> rows_;
};

}  // namespace container
