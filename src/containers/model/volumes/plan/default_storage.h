#pragma once

#include <vector>

#include "containers/model/volumes/plan/volume_plan.h"
#include "containers/model/volumes/plan/wanted_volumes.h"

namespace container {

/// Decides where the volumes go if they are new, for a stack with a default drive and the failover
/// defaults. Each goes to the drive, unless the file gives it a location, a global service writes
/// to it, or its group has a writer that fencing cannot stop. Returns notes about the exceptions.
Words choose_default_storage(const State& state, const VolumeRequest& request,
                             std::vector<WantedVolume>& wanted);

}  // namespace container
