#pragma once

#include <cstdint>
#include <string>

#include "base/cluster/nodes.h"
#include "streams/ports/wal.h"

// A WAL that has lost its newest records looks like a WAL that never had them. Heartbeats therefore
// record each WAL's length in the command log (cluster::LifeRow::wal_length).

namespace ports {

/// The `corrupt` error for a WAL at `place` that ends after `found` of its `recorded` records.
core::Error truncated_wal(core::Life life, const std::string& place, std::uint64_t found,
                          std::uint64_t recorded);

/// Seals the WAL, unless the seal would keep an operator from restoring its newest records.
Task<core::Result<void>> take_over_recorded(WalStore& wals, const cluster::LifeRow& row);

/// Fails with `corrupt` if the WAL is shorter than `row` states. `read_end` follows the last record
/// of a complete read, and is 0 if the read found none. That read must be newer than `row`.
Task<core::Result<void>> check_wal_length(WalStore& wals, cluster::LifeRow row,
                                          std::uint64_t read_end);

}  // namespace ports
