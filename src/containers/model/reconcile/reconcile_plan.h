#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/quorum/fence.h"
#include "containers/model/reconcile/found.h"
#include "containers/model/reconcile/tries.h"
#include "containers/model/rollout/stop_order.h"
#include "containers/model/state/seen.h"
#include "containers/model/state/state.h"

namespace container {

// What a node does with its container engine. Each may be done twice, halfway, or in vain.

struct PullImage {
  Run run;
  bool operator==(const PullImage&) const = default;
};

/// Its networks, a place with the guard, the container: everything but its start.
struct MakeContainer {
  Run run;
  std::uint32_t restarts = 0;      // In a row, this one included.
  std::string network_owner = {};  // The container whose network namespace it joins.
  bool operator==(const MakeContainer&) const = default;
};

struct StartContainer {
  Run run;
  std::string id;
  std::string rerun = {};  // The name of its start, if the container has run before.
  bool operator==(const StartContainer&) const = default;
};

/// And remove it once it has stopped: what a fence stopped is made anew, so that nobody takes its
/// end for one of its own.
struct StopContainer {
  Run run;
  std::string id;
  std::string start;
  core::Time grace{};
  Words networks;  // Of a stack that is gone: they go, too.
  bool operator==(const StopContainer&) const = default;
};

struct RemoveContainer {
  Run run;
  std::string id;
  std::string start;
  Words networks;
  bool operator==(const RemoveContainer&) const = default;
};

using Step = std::variant<PullImage, MakeContainer, StartContainer, StopContainer, RemoveContainer>;

struct StoppedRun {
  Run run;
  core::Index withdrawn{};
  bool operator==(const StoppedRun&) const = default;
};

struct ReconcilePlan {
  std::vector<Step> steps;               // Can all be done side by side.
  std::vector<InstanceReport> reports;   // That say something new.
  std::vector<StoppedRun> stopped;       // To be confirmed (rule Q40).
  std::optional<core::Time> look_again;  // When a back-off ends.
  bool operator==(const ReconcilePlan&) const = default;
};

/// What a node sees when it looks.
struct ReconcileFacts {
  const State& state;
  core::NodeId self{};
  FenceState fence = FenceState::closed;
  const std::vector<Found>& found;
  /// Something is being done about them, or was since the engine was asked.
  const std::set<InstanceKey>& busy;
  const std::map<std::string, Drive>& drives;  // That can be used here now.
  /// And those that stall but are not lost: who writes to another one stops. Null: this
  /// node has not looked for as long.
  const std::map<std::string, Drive>* lasting_drives = nullptr;
  bool has_guard = false;
  core::Time now{};
  core::WallMs at_ms = 0;
  /// Like `busy`, for old runs that may overlap with their instance's next run. Null: none.
  const std::set<Run>* busy_runs = nullptr;
  /// Whether the stop delay of a leaving run has passed. Unset: no run waits.
  std::function<bool(const Run&)> has_left_balancing = {};
  /// When each drive last stalled without being lost. Null: none did.
  const std::map<std::string, core::Time>* last_stalls = nullptr;
  /// Why this node lacks the upload of a mount; empty: it has the upload. Unset: it has all.
  std::function<std::string(const Mount&)> upload_obstacle = {};
  const StopOrder* stop_order = nullptr;  // It has looked at `state`. Null: no run waits.
  /// The IDs of the containers that a client is attached to. Null: none.
  const std::set<std::string>* attached = nullptr;
  /// The progress of a long step for the run. Empty or unset: there is none.
  std::function<std::string(const Run&)> progress = {};
};

/// Makes the engine have exactly the runs that the view gives to this node. Everything of an
/// instance is over before its next run begins, except for runs with LeavingRow::overlaps.
ReconcilePlan plan_reconcile(const ReconcileFacts& facts, const Tries& tries);

/// The time that a run has to stop, for the stop itself, the guard and the leader.
core::Time grace_of(const State& state, const Run& run);

/// The time between the stop signal and the kill: grace_of(), except for a run that was placed
/// below kOneGrace. The guard and the leader give such a run the cluster's longer default.
core::Time stop_time_of(const State& state, const Found& found);

/// Whether each container that the state shows as running on the node does run.
bool are_reports_current(const State& state, core::NodeId self, const std::vector<Found>& found);

}  // namespace container
