#pragma once

#include <variant>

#include "base/log/replica.h"
#include "containers/model/apply/apply.h"
#include "containers/model/apply/snapshot.h"

namespace container {

/// The container service as a state kept by the log.
struct Machine {
  using State = container::State;
  using Command = container::Command;
  using SnapshotWriter = container::SnapshotWriter;
  static constexpr cmdlog::Service kService = cmdlog::Service::container;

  static cmdlog::Outcome apply(State& state, const Command& command) {
    return container::apply(state, command);
  }
  /// What adds to the state waits until there is space again.
  static bool may_use_reserve(const Command& command) {
    return !std::holds_alternative<DeployStack>(command) &&
           !std::holds_alternative<PutFile>(command) &&
           !std::holds_alternative<IssueToken>(command) &&
           !std::holds_alternative<AddNode>(command) &&
           !std::holds_alternative<SetRecoveryKey>(command) &&
           !std::holds_alternative<SetBackup>(command) &&
           !std::holds_alternative<GrantAccess>(command);
  }
  static bool may_stay_in_memory(const Command&) { return false; }
  /// What says who leads and who answers waits behind nothing else.
  static bool goes_first(const Command& command) {
    return std::holds_alternative<TakeLead>(command) ||
           std::holds_alternative<SetReachable>(command);
  }
  static core::Result<State> decode_snapshot(const std::vector<std::string>& parts) {
    return container::decode_snapshot(parts);
  }
};

static_assert(cmdlog::Machine<Machine>);

}  // namespace container
