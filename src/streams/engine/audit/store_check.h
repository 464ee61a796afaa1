#pragma once

#include <vector>

#include "streams/engine/log/proposer.h"
#include "streams/model/object/data_object.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Checks that the object store belongs to this cluster and has no data object that is newer than
/// the command log. If `may_be_new`, an unmarked store gets a marker with the ID `fresh`. Returns
/// the objects that have no row any more.
///
/// fenced: `admin recover` has started a newer generation of the command log.
ports::Task<core::Result<std::vector<stream::DataObject>>> check_object_names(
    Proposer& proposer, ports::ObjectStore& store, core::StoreId fresh, bool may_be_new);

/// Like check_object_names(), and also compares the log archive with the command log.
ports::Task<core::Result<std::vector<stream::DataObject>>> check_objects(Proposer& proposer,
                                                                         ports::ObjectStore& store,
                                                                         core::StoreId fresh,
                                                                         bool may_be_new);

}  // namespace drivers
