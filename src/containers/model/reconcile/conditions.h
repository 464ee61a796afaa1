#pragma once

#include <map>
#include <string>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/node_facts.h"
#include "containers/model/state/state.h"

namespace container {

/// Why a run cannot begin on a node at this moment, in a sentence; empty: it can.
///
/// `waits_for_others`: depends_on counts, judged from the cluster's state wherever the other
/// instance runs (rule Q14). Only for the first start of a run, as in compose.
std::string find_obstacle(const State& state, const Run& run,
                          const std::map<std::string, Drive>& drives, bool has_guard,
                          bool waits_for_others);

}  // namespace container
