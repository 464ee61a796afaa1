#pragma once

#include <optional>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

/// The time of the oldest removal that may not be erased yet.
std::optional<core::WallMs> oldest_removal(const ErasureState& erasure);

/// How long that removal has waited at `now`; 0 if there is none.
core::WallMs erasure_age_ms(const ErasureState& erasure, core::WallMs now);

/// The command, if any, that lets each removal be erased within `within_ms`. A round begins after
/// half of that time, which leaves the other half for its work.
std::optional<Command> plan_erasure(const View& view, core::Life life, core::WallMs within_ms,
                                    core::WallMs now);

/// The live nodes whose WALs the running round waits for.
std::vector<core::NodeId> nodes_with_unerased_wals(const View& view);

/// Whether the WAL belongs to a fenced node, and all its records are safe in data objects.
bool is_leftover_wal(const cluster::Nodes& nodes, core::Life life);

}  // namespace stream
