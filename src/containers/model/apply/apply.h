#pragma once

#include "base/log/verdict.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// Runs one command, the log's entry after `state.applied`. Deterministic and total: every node
/// that applies the same log holds the same state, and no command, however late or often it comes,
/// can break it. Does not touch `applied`.
[[nodiscard]] cmdlog::Outcome apply(State& state, const Command& command);

}  // namespace container
