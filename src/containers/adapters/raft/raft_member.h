#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/adapters/raft/replica/raft_replica.h"
#include "containers/ports/consensus.h"

namespace adapters {

MemberSettings settings_of(const RaftOptions& options);

/// One member of a raft group: a replica, and the requests that wait for it. Knows neither threads
/// nor sockets; everything happens inside of its calls and of `disk`'s callbacks.
class RaftMember {
 public:
  template <class T>
  using Answer = std::function<void(core::Result<T>)>;  // Called once, later or at once, and must
                                                        // not call the member.

  /// `changed` is called after everything that may have changed `standing` or the log.
  RaftMember(RaftStorage& disk, AppliedLog& log, const MemberSettings& settings, RaftWorld world,
             std::function<void()> changed);
  RaftMember(const RaftMember&) = delete;
  RaftMember& operator=(const RaftMember&) = delete;

  /// Reads what is stored, and takes part. Before anything else; `close` it even if this fails.
  core::Result<void> start() { return replica_.start(); }

  /// Answers whatever waits. This must live until `closed`, which may be called at once.
  void close(std::function<void()> closed);

  void receive(core::NodeId from, const RaftMessage& message) { replica_.receive(from, message); }
  void receive_snapshot(core::NodeId from, SnapshotHead head, std::string bytes);

  /// Appends an encoded batch and answers its first index when it is committed. unavailable: this
  /// one does not lead, nothing happened. unknown: it lost its lead meanwhile.
  void propose(std::string batch, Answer<core::Index> answer);

  /// What is so already succeeds. Errors: ports::Consensus.
  enum class Change : std::uint8_t { add, give_vote, take_vote, remove };
  void change(Change what, core::NodeId node, const std::string& address, Answer<void> answer);

  /// See Consensus::resign().
  void resign();

  /// All but `committed` and `alive_at`.
  ports::Standing standing() const;
  std::vector<ports::Consensus::Progress> progress() const;

 private:
  struct Proposal {
    std::string batch;
    Answer<core::Index> answer;
  };
  struct Submitted {
    std::uint64_t index = 0;  // In raft's log.
    std::size_t bytes = 0;
    Answer<core::Index> answer;
  };
  struct PendingChange {
    std::vector<RaftServer> servers;
    Answer<void> answer;
    // A member that gets a vote must first have the log up to `catch_up_index`.
    core::NodeId node{};
    std::uint64_t catch_up_index = 0;
    std::uint64_t deadline_ms = 0;
    std::uint64_t index = 0;  // In raft's log; 0 until it is submitted.
  };

  void after_event();
  void on_applied(std::uint64_t index, core::Index first);
  void begin_lead();
  void submit();
  void refuse_all();
  bool leads() const { return replica_.core().is_leader(); }
  bool is_settled() const;

  core::Result<void> may_change(Change what, core::NodeId node) const;
  void advance_change();
  void end_change(core::Result<void> result);
  void promote_spare();

  const MemberSettings settings_;
  std::function<void()> changed_;
  RaftReplica replica_;

  std::uint64_t led_term_ = 0;  // The newest in which it leads or led.

  std::deque<Proposal> queue_;
  std::size_t queued_bytes_ = 0;
  std::deque<Submitted> in_flight_;
  std::size_t bytes_in_flight_ = 0;
  std::optional<PendingChange> change_;
};

}  // namespace adapters
