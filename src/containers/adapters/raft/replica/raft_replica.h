#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/replica/raft_applier.h"
#include "containers/adapters/raft/replica/raft_core.h"
#include "containers/adapters/raft/replica/raft_entries.h"
#include "containers/adapters/raft/replica/raft_sender.h"
#include "containers/adapters/raft/replica/raft_writer.h"

namespace adapters {

/// One replica of raft's log. It passes events to the library and carries out the updates: it
/// stores, sends and applies. Where the library is wrong or leaves a case open, the replica
/// corrects it (rules Q46 and Q47); docs/internals/raft.md lists those cases.
///
/// Everything happens inside its calls and the storage's callbacks, on one thread.
class RaftReplica {
 public:
  struct Listener {
    /// A command was applied: its index in raft's log, and its first payload's index.
    std::function<void(std::uint64_t index, core::Index first)> applied;
    /// After every event. May call `submit`.
    std::function<void()> settled;
  };

  RaftReplica(RaftStorage& storage, AppliedLog& log, const MemberSettings& settings,
              RaftWorld world, Listener listener);
  RaftReplica(const RaftReplica&) = delete;
  RaftReplica& operator=(const RaftReplica&) = delete;

  /// Loads the log and joins the group. Call `close` even if this fails.
  core::Result<void> start();
  /// The replica must live until `closed`, which may be called at once.
  void close(std::function<void()> closed);

  void receive(core::NodeId from, const RaftMessage& message);
  void receive_snapshot(core::NodeId from, SnapshotHead head, std::string bytes);

  /// For the leader: appends entries of this kind to the log.
  void submit(std::uint8_t kind, std::vector<std::string> data);
  /// Steps down, and lets the others campaign first.
  void resign();
  /// Applies what is committed and calls the listener, as after any event.
  void settle();

  /// It has started, and has neither failed nor been closed. The getters below require a start.
  bool is_alive() const { return is_alive_; }
  const RaftCore& core() const { return core_; }
  const RaftEntries& entries() const { return entries_; }
  std::uint64_t applied_index() const { return applier_.index(); }
  std::uint64_t now_ms() const { return storage_.now_ms(); }

 private:
  void handle(core::NodeId from, const AppendEntries& append);
  void handle(core::NodeId from, const AppendResult& result);
  void handle(core::NodeId from, const VoteRequest& request);
  void handle(core::NodeId from, const VoteResult& result);
  void handle(core::NodeId from, const Greeting& greeting);
  void handle(core::NodeId from, const Reminder& reminder);
  bool accepts_leader(core::NodeId from, std::uint64_t term);

  void tick();
  void tick_as_leader();
  void tick_as_follower();
  bool is_only_voter() const;
  void restart_core(RaftVote vote);

  void carry_out(CoreUpdate update);
  void store(RaftVote vote);
  void on_written();
  void on_installed(const RaftSnapshot& snapshot);
  void apply_committed();
  void take_snapshot_if_due();
  void die(const std::string& why);

  const MemberSettings settings_;
  RaftStorage& storage_;
  const RaftWorld world_;
  const Listener listener_;
  RaftCore core_;
  RaftEntries entries_;
  RaftApplier applier_;
  std::optional<RaftWriter> writer_;

  RaftVote stored_vote_;
  std::uint64_t committed_ = 0;       // Never decreases, unlike the library's.
  std::uint64_t reported_index_ = 0;  // How far the library knows the log to be durable.
  std::uint64_t resigned_until_ms_ = 0;
  bool is_installing_ = false;
  bool is_alive_ = false;

  RaftSender sender_;
};

}  // namespace adapters
