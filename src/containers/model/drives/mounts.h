#pragma once

#include <set>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Queries about the mounts of replicated drives. See docs/internals/storage-fencing.md.

const MountRow& mount_of(const State& state, core::NodeId node, const std::string& drive);

/// Whether the command log allows the node to use the drive through this client.
bool is_attached(const State& state, core::NodeId node, const std::string& drive,
                 const std::string& client);

/// Whether a handover from this mount needs a storage fence if the node does not flush it.
bool has_storage_fence(const State& state, core::NodeId node, const std::string& drive);

/// Whether another reachable node offers the drive.
bool is_usable_elsewhere(const State& state, core::NodeId self, const std::string& drive);

std::set<std::string> drives_of(const std::vector<Claim>& claims);

/// Whether an unfinished run on the node has a claim on the drive.
bool has_writers(const State& state, core::NodeId node, const std::string& drive);

/// Whether such a run, or one that was withdrawn by a fence, may still use the node's mount.
bool is_mount_in_use(const State& state, core::NodeId node, const std::string& drive);

bool is_on_any_node(const State& state, const std::string& drive);

/// One warning for each drive of the stack that no node has, and one for each replicated drive
/// without a storage fence that the stack writes to.
std::vector<std::string> drive_warnings(const State& state, const StackSpec& stack);

}  // namespace container
