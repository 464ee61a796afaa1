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

/// The work of the node named `self`. Requires a row that exists.
CephPlan plan_ceph(const State& state, const std::string& self, const CephSetup& setup,
                   const CephAnswer& report);

/// The reachable member that does the work which belongs to no machine. Empty: there is none.
std::string ceph_coordinator(const State& state);

/// The command that records a completed step in the row, which may have changed meanwhile.
SetCeph record_step(CephRow row, const CephStep& step);

/// Completes "cannot" and "waiting to".
std::string describe(const CephStep& step);

/// The unfinished work, one sentence each. `report` may be null.
Words pending_ceph_work(const State& state, const CephReport* report);

}  // namespace container
