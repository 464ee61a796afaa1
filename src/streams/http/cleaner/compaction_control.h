#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "streams/engine/local_node.h"

namespace drivers {

// An operator's changes to key compaction. These functions run on the logic thread. They fail with
// `conflict` below kKeyCompaction, and if the topic's cleanup.policy does not include compact.

/// Allows the compaction of a topic from before kKeyCompaction. Without `topic`, it allows that of
/// all such topics.
ports::Task<core::Result<void>> enable_compaction(const LocalNode& local,
                                                  std::optional<std::string> topic);

/// Asks the owners to compact the topic now, and returns the request's index in the command log.
/// conflict: the topic needs enable_compaction.
ports::Task<core::Result<std::uint64_t>> request_compaction(const LocalNode& local,
                                                            std::string topic);

}  // namespace drivers
