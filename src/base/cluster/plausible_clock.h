#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/cluster/clock_comparison.h"
#include "base/cluster/expiry_clock.h"
#include "base/core/plausible_time.h"

namespace cluster {

/// One reading of both clocks of this machine.
struct ClockReading {
  core::Time monotonic{0};
  core::WallMs wall_ms = 0;
};

/// The time with which a starting node compares its clock: its own last report, or else the latest
/// one of a cluster that has no other live node. 0: there is none.
core::WallMs last_known_time(const Nodes& nodes, core::NodeId self);

/// Derives the plausible time from this node's wall clock, its monotonic clock, and the times that
/// the other nodes report. Both services date and delete by it.
class PlausibleClock {
 public:
  struct Options {
    core::NodeId self{};
    core::WallMs last_report_ms = 0;                      // See last_known_time().
    core::WallMs tolerance_ms = ClockComparison::kApart;  // Between the clocks of two nodes.
    bool is_paused = false;                               // By the operator.
  };

  PlausibleClock(const Options& options, ClockReading reading);

  core::PlausibleTime now(ClockReading reading);

  /// The time that this node reports to the others. It leaves out a jump that is not accepted.
  core::WallMs report_ms(ClockReading reading);

  /// Compares the reports of the live nodes with this clock. Call it as soon as one changes.
  void compare(const Nodes& nodes, ClockReading reading);

  /// The operator confirms this node's wall clock. Returns the jump that this accepts.
  core::WallMs believe(ClockReading reading);

  /// By how much the wall clock has jumped forward, if that is not accepted yet; otherwise 0.
  core::WallMs doubted() const { return own_.doubted(); }

  /// The nodes whose clocks differ from this one.
  std::vector<core::NodeId> dissenters() const;
  bool is_disputed() const { return !dissenters_.empty(); }

  /// Changes whenever the earliest plausible time has jumped.
  std::uint64_t jumps() const { return jumps_; }

 private:
  /// A node whose clock differs from this one.
  struct Dissenter {
    core::WallMs report_ms = 0;
    core::WallMs offset_ms = 0;  // Its time minus this node's monotonic time, at most.
    std::optional<core::Time> left_at{};
  };

  const Options options_;
  ExpiryClock own_;
  ClockComparison others_;
  std::map<core::NodeId, Dissenter> dissenters_;
  /// The node started with a wall clock before its last report, so the downtime is unknown.
  bool is_downtime_unknown_;
  // An offset is a time minus the monotonic time.
  core::WallMs accepted_offset_ms_;
  core::WallMs highest_offset_ms_;       // Of this node's clocks, while its time is in doubt.
  core::WallMs earliest_offset_ms_ = 0;  // At the last jump.
  std::uint64_t jumps_ = 0;
};

}  // namespace cluster
