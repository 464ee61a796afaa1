#pragma once

#include <cstddef>
#include <vector>

#include "base/ports/command_log.h"

namespace drivers {

/// Whether a read that gave these went to the end of the log: no log cuts an answer short that has
/// so few of them, in so few bytes. To ask until nothing comes would never end while others write
/// faster than this node reads.
inline bool was_to_the_end(const std::vector<ports::LogEntry>& entries, std::size_t limit) {
  constexpr std::size_t kNeverCut = 1u << 20;
  std::size_t bytes = 0;
  for (const ports::LogEntry& entry : entries) bytes += entry.payload.size();
  return entries.size() < limit && bytes < kNeverCut;
}

}  // namespace drivers
