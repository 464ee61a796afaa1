#pragma once

#include "streams/format1/conversion.h"
#include "streams/format1/old_stores.h"
#include "streams/model/state/view.h"

namespace format1 {

/// The stream epoch of all converted records.
inline constexpr core::Epoch kConvertedEpoch{1};

/// The incarnation that owns the converted streams and data objects. It has ended, so the starting
/// node adopts its streams as after any restart.
core::Life converting_life(const OldStores& old, const Options& options);

/// The state of the converted node without extents and objects, which ObjectPacker adds. Only the
/// members that a snapshot stores are filled in.
stream::View new_state(const OldStores& old, const Options& options);

}  // namespace format1
