#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/core/ids.h"
#include "containers/adapters/raft/raft_message.h"
#include "containers/adapters/raft/raft_options.h"

namespace adapters {

/// RaftOptions, as far as a member needs them.
struct MemberSettings {
  core::NodeId self{};
  unsigned election_ms = 500;
  unsigned heartbeat_ms = 100;
  unsigned snapshot_entries = 1024;
  unsigned kept_entries = 1024;  // At least 1.
  std::uint64_t snapshot_bytes = kRaftSnapshotBytes;
  std::uint64_t seed = 1;
};

/// Callbacks for networking and for fatal errors. Called on the member's thread.
struct RaftWorld {
  /// Sends without waiting. The message may be lost.
  std::function<void(core::NodeId to, std::string message)> post;
  /// Transfers a snapshot in pieces. Calls `done` later, with whether all of them arrived.
  std::function<void(core::NodeId to, SnapshotHead head, std::string bytes,
                     std::function<void(bool)> done)>
      send_snapshot;
  /// Marks this member's directory, so that no later start uses it.
  std::function<void(const std::string& why)> retire;
  /// The member has stopped, and the process must exit.
  std::function<void(const std::string& why)> on_fatal;
};

}  // namespace adapters
