#pragma once

#include <cstdint>

#include "base/core/result.h"
#include "streams/adapters/postgres/place.h"

namespace adapters {

/// Counts the replicas of a server whose commits wait for no replica. Promoting one of them can
/// lose committed rows. Returns 0 if the server has no replicas or has `synchronous_standby_names`.
///
/// Counts connected standbys and inactive physical replication slots. Needs no privileges. Blocks
/// for a few seconds at most.
core::Result<std::uint64_t> count_only_asynchronous_replicas(const PostgresPlace& place);

}  // namespace adapters
