#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"
#include "containers/model/storage/ceph_step.h"

namespace container {

struct CephPlan {
  /// Alternatives, most urgent first. Run them until one succeeds, and then plan again.
  std::vector<CephStep> steps = {};
  bool needs_report = false;  // Plan again with Ceph's report.
  std::string problem = {};   // Why this node cannot do its part.
  /// When to plan again if the row does not change.
  core::Time pause = std::chrono::seconds(30);
};

/// Ceph's report, or why there is none.
using CephAnswer = std::optional<core::Result<CephReport>>;

/// The planning node's machine.
struct CephMachine {
  CephSetup setup;
  std::map<std::string, LabelledDisk> disks = {};
  // The steps that this daemon process has completed:
  bool has_current_files = false;
  Texts applied_settings = {};
};

/// The work of the node named `self`. Requires a row that exists.
CephPlan plan_ceph(const State& state, const std::string& self, const CephMachine& machine,
                   const CephAnswer& report);

/// A new metadata server serves no client until all have reconnected or are evicted. This evicts
/// the mounts of the `unresponsive` nodes that Ceph considers down too, while no server is active.
std::vector<CephStep> plan_evictions(const State& state, const CephReport& report,
                                     const Words& unresponsive);

/// The reachable member that does the work which belongs to no machine. Empty: there is none.
std::string ceph_coordinator(const State& state);

/// The unfinished work, one sentence each. `report` may be null.
Words pending_ceph_work(const State& state, const CephReport* report);

}  // namespace container
