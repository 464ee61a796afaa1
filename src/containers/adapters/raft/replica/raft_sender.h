#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "base/core/ids.h"
#include "containers/adapters/raft/replica/raft_applier.h"
#include "containers/adapters/raft/replica/raft_core.h"
#include "containers/adapters/raft/replica/raft_entries.h"
#include "containers/adapters/raft/replica/raft_world.h"

namespace adapters {

/// Sends the library's messages, and the ones that we add to them.
class RaftSender {
 public:
  /// The replica's parts, which outlive the sender.
  struct Sources {
    const MemberSettings& settings;
    const RaftWorld& world;
    const RaftStorage& clock;
    const RaftCore& core;
    const RaftEntries& entries;
    const RaftApplier& applier;
    const std::uint64_t& committed;
  };
  explicit RaftSender(Sources sources) : from_(sources) {}

  void post(core::NodeId to, const RaftMessage& message) const;
  void send(core::NodeId to, const CoreMessage& message);

  /// The library tells followers the commit index only with its next message. A request that was
  /// forwarded by a follower would wait that long.
  void announce_commit();

  /// Around a leader's tick. The library stops pipelining to a member that has not responded since
  /// the previous tick, so every member needs a message to respond to.
  void begin_tick() { contacted_.clear(); }
  void end_tick();

  // Rule Q31: a member must not take part with an old copy of its directory.

  /// For 30 seconds after the first call, tells all members every second where this log ends.
  void greet();
  /// Sends a Reminder if that member has acknowledged a committed entry after `last_index`.
  void remind(core::NodeId to, std::uint64_t last_index) const;

 private:
  void send_entries(core::NodeId to, SendEntries request);
  void send_heartbeat(core::NodeId to);
  void send_snapshot(core::NodeId to);

  struct Transfer {
    std::uint64_t index = 0;
    bool is_running = false;
    std::uint64_t retry_at_ms = 0;
  };

  Sources from_;
  std::set<core::NodeId> contacted_;  // Since the tick began.
  std::map<core::NodeId, Transfer> transfers_;
  std::map<core::NodeId, std::uint64_t> announced_;     // Committed and matched, in this term.
  std::map<core::NodeId, std::uint64_t> acknowledged_;  // The same, since this process started.
  std::uint64_t greets_until_ms_ = 0;
  std::uint64_t greets_next_ms_ = 0;
};

}  // namespace adapters
