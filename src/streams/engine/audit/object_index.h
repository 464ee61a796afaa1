#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "streams/model/object/index.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Reads and checks the footer and index of an object of `size` bytes, without a cache.
/// Errors are those of the decoders and the store.
ports::Task<core::Result<stream::ObjectIndex>> load_index(ports::ObjectStore& store,
                                                          stream::DataObject object,
                                                          std::uint64_t size);

struct ObjectTail {
  stream::ObjectIndex index;
  core::Bytes whole;  // The object, if it is small enough to have come with the index. Unverified.
};
/// The same, with any bytes that were read along.
ports::Task<core::Result<ObjectTail>> load_tail(ports::ObjectStore& store,
                                                stream::DataObject object, std::uint64_t size);

/// Reads and checks the header of an object that is not a segment object.
ports::Task<core::Result<void>> check_header(ports::ObjectStore& store, stream::DataObject object);

/// The records that an object contains. not_found: the store does not have it.
ports::Task<core::Result<std::vector<stream::ObjectRun>>> load_runs(ports::ObjectStore& store,
                                                                    stream::DataObject object);

/// The committed objects that should contain records of `runs` and that the store does not have.
ports::Task<core::Result<std::set<core::ObjectId>>> find_missing_copies(
    ports::ObjectStore& store, stream::ViewPtr view, std::vector<stream::ObjectRun> runs);

}  // namespace drivers
