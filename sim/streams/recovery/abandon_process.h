#pragma once

#include <cstdint>

#include "sim/base/log.h"
#include "sim/base/world.h"
#include "streams/ports/wal.h"

namespace sim {

/// Runs `admin abandon-wal --i-accept-loss` to its end while the world continues, and returns the
/// number of marked streams. `wals` is a SimWalStore whose node is down, or a read-only chain
/// store.
core::Result<std::uint64_t> run_abandon_wal(SimWorld& world, SimLogStore& database,
                                            ports::WalStore& wals, core::Life life,
                                            core::Time node_timeout = {});

}  // namespace sim
