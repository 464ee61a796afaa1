#pragma once

#include <vector>

#include "streams/model/loss/object_damage.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Fails unless the store has the cluster's marker.
ports::Task<core::Result<void>> check_store_identity(ports::ObjectStore& store,
                                                     core::ClusterIdentity cluster);

/// Reads the whole object, and returns what is unreadable of `extents`. A loss is reported only if
/// two reads agree on it and the store has the cluster's marker after each. An outage, a refused
/// key or an I/O error is returned as an error.
ports::Task<core::Result<stream::ObjectDamage>> inspect_object(
    ports::ObjectStore& store, stream::DataObject object,
    std::vector<stream::StreamExtent> extents);

}  // namespace drivers
