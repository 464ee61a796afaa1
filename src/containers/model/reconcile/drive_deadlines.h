#pragma once

#include <set>

#include "containers/model/reconcile/lasting_drives.h"
#include "containers/model/state/state.h"

namespace container {

// A node that cannot read a replicated drive cannot see the mark of a later generation either, so
// its writers have a deadline of their own, whatever becomes of engine and daemon (rules Q33, Q42).

DriveTimeouts drive_timeouts(const State& state);

/// This node's runs that write to a drive which has been lost for longer than their grace period:
/// they are to be killed.
std::set<Run> find_overdue_writers(const State& state, core::NodeId self,
                                   const LastingDrives& drives, core::Time now);

/// Those that write to a drive whose last use is unknown, so that their deadline is unknown too.
std::set<Run> find_undated_writers(const State& state, core::NodeId self,
                                   const LastingDrives& drives);

}  // namespace container
