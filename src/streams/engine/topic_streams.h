#pragma once

#include <string>
#include <vector>

#include "streams/engine/engine.h"

namespace drivers {

// A topic's partitions come and go together: what makes or removes them lies next to each other in
// the command log, all or none. So nobody who dies in between leaves half a topic.

/// Streams of bytes of those names become those of the nodes that have the least to do. `first`
/// belongs to the last one of them. Returns for each whether it was made now; else its name is
/// taken.
ports::Task<core::Result<std::vector<bool>>> create_streams(EngineContext& context,
                                                            std::vector<std::string> names,
                                                            stream::TopicSettings first);

/// Deletes streams, whoever owns them: they are handed over to this node first. Those that are gone
/// by then are none's loss. not_found: all were gone already. Another error: some may be there yet;
/// it is safe to try again.
ports::Task<core::Result<void>> remove_streams(Engine& engine, std::vector<std::string> names);

}  // namespace drivers
