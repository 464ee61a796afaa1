#pragma once

#include "streams/engine/context.h"

namespace drivers {

/// After a deletion: drops what is in memory of the stream, and of the forks' parents that went
/// with it. `before` is a view in which they all were there. Who follows them hears of it.
void forget_stream(EngineContext& context, const stream::View& before, core::StreamId id);

}  // namespace drivers
