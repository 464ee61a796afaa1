#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "containers/model/quorum/probe_tracker.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// The condition of each node's part of the cluster network, derived from one view.
class NetworkHealth {
 public:
  /// `state` must outlive this object.
  explicit NetworkHealth(const State& state);

  /// Whether the other nodes drop the node's container traffic: the node is unreachable without
  /// having announced a shutdown, or it has not yet stopped the runs that were withdrawn from it
  /// while it was unreachable. Also true for a node that is not a member.
  bool is_fenced(core::NodeId node) const;

  /// Why the node gets no instances that use the cluster network; empty: it can get them.
  const std::string& problem(core::NodeId node) const;

  /// Whether the node's instances get new connections only if their service has no others.
  bool is_doubtful(core::NodeId node) const;

  /// Whether the node's problem is a broken tunnel.
  bool is_cut_off(core::NodeId node) const { return cut_off_.contains(node); }

 private:
  void find_broken_tunnels();

  const State& state_;
  std::set<core::NodeId> stale_;  // Nodes with runs from before they became reachable again.
  std::map<core::NodeId, std::string> problems_;
  std::set<core::NodeId> cut_off_;
};

/// Marks the nodes that missed two of this leader's probes, and clears the mark of those that have
/// responded to this leader since.
std::vector<SetSuspect> plan_suspects(const State& state, const ProbeTracker& tracker);

/// Problems of the cluster network that need an operator, one sentence each.
cluster::Problems network_problems(const State& state);

}  // namespace container
