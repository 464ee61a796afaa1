#pragma once

#include <set>

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

// Decides on which node the users of an absolute path run, for a stack with the failover defaults.

/// Sets HostPath::system for the binds that are no data of the stack, such as /etc/localtime.
void mark_system_paths(StackSpec& spec);

/// The paths that the nodes must be asked about, because none of their users has a node yet.
std::set<Storage> host_paths_to_survey(const State& state, const VolumeRequest& request);

/// Sets HostPath::data in the draft's spec, and adds the homes, notes and refusals.
void place_host_paths(PlanDraft& draft);

}  // namespace container
