#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "containers/model/state/state.h"

namespace drivers {

/// What a command log that nobody uses comes to: an emergency goes on from it (rule Q48).
struct KeptState {
  container::State state;
  std::uint64_t checksum = 0;  // The log's running checksum at `state.applied`.
};

/// `entries` follow the snapshot, or begin the log if there is none. corrupt: something does not
/// decode, or is of another log.
core::Result<KeptState> replay(const std::optional<ports::LogSnapshot>& snapshot,
                               const std::vector<ports::LogEntry>& entries);

/// All at once, however large it is.
ports::LogSnapshot snapshot_of(KeptState kept);

}  // namespace drivers
