#pragma once

#include <vector>

#include "streams/engine/context.h"

namespace drivers {

/// What a stream's data objects say of its producers as of the end of the last of these extents. Of
/// what was lost with an object an earlier one may tell, once that is back.
///
/// corrupt, not_found: the last object is damaged or gone.
ports::Task<core::Result<stream::ProducerTable>> stored_producers(
    EngineContext& context, core::StreamId id, std::vector<stream::Extent> extents);

/// Makes `ActiveStream::producers` of a stream complete: the newest data object has the producers
/// as of its end, the batches after it carry the rest. Nothing must be under way on the stream.
/// not_found: the stream was deleted.
ports::Task<core::Result<void>> load_producers(EngineContext& context, core::StreamId id);

/// Caches the indexes that load_producers() needs for these streams, with concurrent requests. It
/// fails only if the store is unavailable.
ports::Task<core::Result<void>> prefetch_producers(EngineContext& context,
                                                   std::vector<core::StreamId> streams);

/// Completes the producers of an active stream that were loaded while an object was unreadable.
/// Fails only if a retry may help. conflict: the stream was busy. unavailable: the store is.
ports::Task<core::Result<void>> reload_lost_producers(EngineContext& context, core::StreamId id);

/// Drops the expired producers of a stream whose newest durable append has the date `newest_ms`,
/// and corrects dates in the future.
void forget_idle_producers(EngineContext& context, core::StreamId id, stream::ProducerTable& table,
                           core::WallMs newest_ms);

}  // namespace drivers
