#pragma once

#include <cstdint>
#include <vector>

#include "base/core/ids.h"
#include "base/ports/request_memory.h"

namespace drivers {

/// The listener on which a request arrived. It selects the broker addresses in the response.
enum class KafkaListener : std::uint8_t { first, external };

/// The state that the requests of one connection share. Only a request that has the connection to
/// itself may change it.
struct KafkaConnection {
  KafkaListener listener = KafkaListener::first;
  /// The cluster's live incarnations when an OffsetForLeaderEpoch error was last delayed.
  std::vector<core::Life> lives_at_epoch_error{};
  ports::MemoryAccount memory{};
};

}  // namespace drivers
