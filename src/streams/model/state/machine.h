#pragma once

#include "base/log/replica.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/snapshot.h"

namespace stream {

/// The stream service as a state kept by the log.
struct Machine {
  using State = View;
  using Command = stream::Command;
  using SnapshotWriter = stream::SnapshotWriter;
  static constexpr cmdlog::Service kService = cmdlog::Service::stream;

  static cmdlog::Outcome apply(View& state, const Command& command) {
    return stream::apply(state, command);
  }
  /// What adds to the state, or costs space elsewhere, waits until there is space again.
  static bool may_use_reserve(const Command& command);
  /// What only says that this process begins: a node whose disk takes nothing can read.
  static bool may_stay_in_memory(const Command& command);
  /// What says who is alive waits behind nothing else (rule P12).
  static bool goes_first(const Command& command);
  static core::Result<View> decode_snapshot(const std::vector<std::string>& parts) {
    return stream::decode_snapshot(parts);
  }
};

static_assert(cmdlog::Machine<Machine>);

}  // namespace stream
