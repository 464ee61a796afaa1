#pragma once

#include <set>
#include <string>

#include "containers/model/drives/drive_status.h"
#include "containers/model/state/state.h"

// On a lossy mount, an fsync() that is under way at an eviction or a forced unmount can succeed
// although its data is lost. Its caller must be killed first, or it would acknowledge that data.
// The kernel's CephFS client is lossy.

namespace container {

/// The node's runs that may write to the drive.
std::set<Run> writers_on(const State& state, core::NodeId node, const std::string& drive);

/// Whether the writers of this node's lossy mount must be killed without a grace period.
/// `must_stop`: the node has fenced itself or has lost the drive.
bool may_soon_be_evicted(const State& state, core::NodeId self, const std::string& drive,
                         const DriveStatus& status, bool must_stop);

/// How long a node that reaches neither its peers nor the storage takes to kill those writers.
core::Time lossy_writers_lifetime(const NodeRow& node);

}  // namespace container
