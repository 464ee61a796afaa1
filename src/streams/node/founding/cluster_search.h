#pragma once

#include <string>
#include <vector>

#include "streams/model/founding/founding_rule.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

/// Stores that hold the markers of clusters. They outlive the calls that take them.
using MarkerStores = std::vector<ports::ObjectStore*>;

/// The object store, and then the store of the WALs unless they are local.
MarkerStores marker_stores(ports::ObjectStore& objects, ports::WalStore& wals);

/// All clusters in the stores, ordered by identity. Changes nothing. Errors are the stores'.
ports::Task<core::Result<std::vector<stream::StoredCluster>>> find_clusters(MarkerStores stores);

/// Applies stream::check_founding to the stores. Changes nothing.
///
/// conflict: a stored cluster prevents a new one. Others: a store could not be searched.
ports::Task<core::Result<void>> check_may_found(MarkerStores stores, std::string label,
                                                stream::FoundingOptions options);

}  // namespace drivers
