#pragma once

#include <vector>

#include "base/log/verdict.h"
#include "streams/engine/context.h"

namespace drivers {

/// Has the command log delete streams whose time is up, all at once; refused for those
/// that the log heard a use of meanwhile. Until it has answered, appends to them wait
/// (EngineContext::expiring): an acknowledged one must not go with its stream. unknown: it may
/// happen yet, see `keep_stream`. The streams are there, and none of them is being expired already.
ports::Task<core::Result<std::vector<cmdlog::Outcome>>> expire_streams(
    EngineContext& context, std::vector<core::StreamId> streams);

/// The same for one. If somebody else has asked already: returns once that is settled.
ports::Task<core::Result<cmdlog::Outcome>> expire_stream(EngineContext& context, core::StreamId id);

/// What is remembered of a removal that may happen yet, as long as it may. `before` has the stream;
/// of it no more is kept than that stream and those that it was forked from, else all rows that
/// change from then on would stay in memory as they were.
Doubt doubt_of(const stream::View& before, core::StreamId id, bool is_expiry);

/// Whether the log may yet hear that the stream is to expire.
bool may_yet_expire(const EngineContext& context, core::StreamId id);

/// Before an append to a stream whose removal was proposed and may happen yet: has the log hear of
/// the use first, so that an expiry which arrives late is refused. Returns when that is settled.
ports::Task<core::Result<void>> keep_stream(EngineContext& context, core::StreamId id);

}  // namespace drivers
