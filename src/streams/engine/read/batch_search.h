#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/engine/context.h"

namespace drivers {

/// Reads the records from `from` to `until`, up to about `max_bytes` and at least one batch. They
/// come from memory, the WAL or data objects, and from a fork's parents below the fork point.
/// not_found: the stream was deleted.
ports::Task<core::Result<std::vector<stream::BatchSlice>>> read_batches(EngineContext& context,
                                                                        core::StreamId id,
                                                                        core::Offset from,
                                                                        core::Offset until,
                                                                        std::size_t max_bytes);

/// Returns about how many bytes such a read would return, without reading.
std::uint64_t estimate_read(const EngineContext& context, core::StreamId id, core::Offset from,
                            std::uint64_t max_bytes);

/// Returns the offset of a stored batch that a Kafka producer has sent again, or nothing if the
/// batch is too old or unreadable.
ports::Task<std::optional<core::Offset>> find_resent_batch(EngineContext& context,
                                                           core::StreamId id, std::string wanted);

}  // namespace drivers
