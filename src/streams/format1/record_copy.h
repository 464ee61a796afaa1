#pragma once

#include "base/core/result.h"
#include "streams/format1/conversion.h"
#include "streams/format1/digest.h"
#include "streams/format1/old_stores.h"
#include "streams/model/state/view.h"

namespace format1 {

/// Copies the readable records and the producers of all streams into current data objects, and adds
/// those objects to `state`. Returns the digests of what it read from the old files.
core::Result<Digests> copy_records(const OldStores& old, const Options& options,
                                   stream::View& state);

}  // namespace format1
