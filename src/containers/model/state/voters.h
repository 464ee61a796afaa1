#pragma once

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether enough voters that answer remain if this node is none any more: more than half of them
/// (rule Q47). Those that never started are not counted.
bool can_decide_without(const State& state, core::NodeId node);

/// Whether the others that answer are a majority while this node still counts as a voter. If not, a
/// leader that is removed is needed once more: to elect the one that drops it.
bool can_elect_without(const State& state, core::NodeId node);

/// What is allowed and yet unwise: an even number of voters (rule Q47). A sentence each, for the
/// log, the API and the page.
cluster::Problems voter_problems(const State& state);

}  // namespace container
