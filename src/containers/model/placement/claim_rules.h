#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// The claims that an instance needs, and who may hold them together. The scheduler and apply both
// use these rules. The instance's service must be deployed.

/// The claims of a run on a node with these drives, sorted: the paths that it writes to, and a
/// member's claim on each other path that its group writes to.
std::vector<Claim> claims_of(const State& state, const InstanceKey& instance,
                             const std::map<std::string, Drive>& drives);

/// A run whose claims keep `instance` from holding `claims` on `node`. Every holder on another node
/// does. On the same node only a writer excludes a writer, if it is stopping or not of its group.
std::optional<Run> find_blocker(const State& state, const InstanceKey& instance, core::NodeId node,
                                const std::vector<Claim>& claims);

/// The node of a run that is placed or leaving.
core::NodeId node_of(const State& state, const Run& run);

/// A one-off run that is placed in the instance's group and has not ended. The group cannot leave
/// the run's node.
std::optional<InstanceKey> find_one_off_member(const State& state, const InstanceKey& instance);

/// All drives that some node reports as replicated.
std::map<std::string, Drive> replicated_drives(const State& state);

}  // namespace container
