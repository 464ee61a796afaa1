#pragma once

#include "base/core/marker.h"
#include "streams/ports/object_store.h"

namespace ports {

struct StoreClaim {
  core::StoreKind kind = core::StoreKind::objects;
  core::ClusterIdentity cluster;
  core::StoreId fresh;      // The place's id if it gets its marker now. Unknown: only look.
  bool may_be_new = false;  // Nothing of this cluster can be there yet.
};

/// Makes or checks a cluster's marker in an object store (docs/internals/formats/markers.md). Two
/// that make it at once agree on the one that won.
///
/// A marker that an earlier start made, perhaps on another machine, proves what a node alone
/// cannot: that both see one store, in which neither replaces what the other one created (rule
/// P17).
///
/// not_found: there is none, and it may not be new; the line says what was looked for.
/// corrupt, invalid: what is there is no sound marker, or the store is not fit. Others: as the
/// store says.
Task<core::Result<core::Marker>> claim_store(ObjectStore& store, StoreClaim claim);

}  // namespace ports
