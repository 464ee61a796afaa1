#pragma once

#include "base/ports/timers.h"
#include "streams/model/founding/database_marker.h"
#include "streams/node/founding/cluster_search.h"

namespace drivers {

/// Creates the database marker in each store that lacks it. Does nothing if the database has no
/// name. Errors are the stores'.
ports::Task<core::Result<void>> record_database(MarkerStores stores, core::ClusterIdentity cluster,
                                                stream::DatabaseMarker marker);

/// Retries record_database until it succeeds. Writes nothing while the first store lacks the
/// cluster's store marker.
ports::Task<void> retry_recording_database(MarkerStores stores, core::ClusterIdentity cluster,
                                           stream::DatabaseMarker marker, ports::Timers& timers);

}  // namespace drivers
