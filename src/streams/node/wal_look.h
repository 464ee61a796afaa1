#pragma once

#include "streams/model/wal/abandonment.h"
#include "streams/ports/wal.h"

namespace drivers {

using WalLook = stream::WalLook;

/// Reads the whole WAL from a store that was opened read-only, and changes nothing.
ports::Task<WalLook> look_at_wal(ports::WalStore& wals, stream::ViewPtr view, cluster::LifeRow row);

/// The condition of a WAL whose store returned `error`.
WalLook look_of(const core::Error& error);

}  // namespace drivers
