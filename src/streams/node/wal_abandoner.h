#pragma once

#include <cstdint>
#include <functional>

#include "base/ports/command_log.h"
#include "base/ports/timers.h"
#include "streams/node/wal_look.h"

namespace drivers {

struct AbandonWalRequest {
  stream::AbandonmentPlan accepted;
  /// Opens the WAL's store read-only and calls look_at_wal().
  std::function<ports::Task<WalLook>(stream::ViewPtr, cluster::LifeRow)> look;
  /// How long a live node must miss its heartbeats before it is fenced. Pass 0 if the caller has
  /// locked the command log, so that no node can be running.
  core::Time node_timeout{};
  bool is_store_gone = false;  // The operator states that the store will never respond again.
};

/// Only reads the log. not_found: the incarnation has no unrecovered WAL.
ports::Task<core::Result<stream::AbandonmentPlan>> preview_abandonment(ports::CommandLog& log,
                                                                       core::Life life);

/// Abandons the WAL if its writer has ended and it cannot be replayed. Returns the number of
/// streams that are now marked as possibly incomplete. It may be interrupted and repeated.
ports::Task<core::Result<std::uint64_t>> abandon_wal(ports::CommandLog& log, ports::Timers& timers,
                                                     AbandonWalRequest request);

}  // namespace drivers
