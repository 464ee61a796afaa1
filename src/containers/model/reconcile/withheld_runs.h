#pragma once

#include <set>
#include <vector>

#include "containers/model/reconcile/found.h"
#include "containers/model/state/state.h"

namespace container {

/// The runs of node `self` whose addresses must stay out of its network plan.
///
/// A forced quorum recovery discards the entries that the survivor lacks. A container that such an
/// entry placed can still have an address that the new generation has assigned to another run.
/// While the node has such a container, only a running container proves that a run holds its
/// addresses.
///
/// `found` is null until Docker has listed the node's containers.
std::set<Run> find_withheld_runs(const State& state, core::NodeId self,
                                 const std::vector<Found>* found);

/// Whether the node has not reported its tunnel key since a forced quorum recovery. It must first
/// apply a plan that withholds no run, so that no route leads to a discarded container.
bool awaits_tunnel_key(const State& state, core::NodeId self);

/// A copy of the state in which these runs have no addresses, for plan_network().
State without_addresses_of(State state, const std::set<Run>& runs);

}  // namespace container
