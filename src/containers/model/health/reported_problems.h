#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

// A service with the label `clouduler.problems` is a reporter: its health check prints an
// http::ProblemList. The label's value may name the service of the stack that the list is about.

namespace container {

bool is_reporter(const State& state, const InstanceKey& instance);

/// The result of a reporter's latest health check.
struct ProblemReport {
  core::WallMs checked_ms = 0;
  cluster::Problems problems{};  // With the reporter's own kinds and subjects.
  std::string error{};           // Why the output is unreadable.
};

/// `output` is untrusted.
void update_report(ProblemReport& report, std::string_view output, core::WallMs checked_ms);

/// The problems from the reporters on node `self`, and one for each reporter that does not run.
cluster::Problems reported_problems(const State& state, core::NodeId self,
                                    const std::map<Run, ProblemReport>& reports,
                                    core::WallMs now_ms);

}  // namespace container
