#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "containers/model/reconcile/found.h"
#include "containers/model/state/state.h"

namespace container {

/// The problems with voters, disks, the network and the storage, which the list of nodes warns of.
cluster::Problems host_problems(const State& state);

struct ViewProblems {
  cluster::Problems all;
  std::set<std::string> log_warnings;  // The lines for those that the daemon also logs.
};

/// All problems that the view shows by itself, except for those of services.
ViewProblems cluster_problems(const State& state, core::WallMs now_ms);

/// Marks those of the stack's `problems` whose service has an instance that has lost its node and
/// has no new one.
void mark_lost_services(const State& state, const std::string& stack, cluster::Problems& problems);

/// `use` tells the node's certificates apart, as in "the API certificate".
cluster::Problems certificate_problems(const std::string& node, const char* use,
                                       core::WallMs ends_ms, core::WallMs now_ms);

cluster::Problems paused_container_problems(const std::string& node,
                                            const std::vector<Found>& containers);

/// Whether the voters still have a majority after any one of them fails.
bool has_quorum_margin(const State& state);

}  // namespace container
