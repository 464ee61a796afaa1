#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_io.h"
#include "containers/adapters/raft/raft_library.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/ports/consensus.h"

namespace adapters {

struct MemberSettings {
  core::NodeId self{};
  unsigned election_ms = 500;
  unsigned heartbeat_ms = 100;
  unsigned snapshot_entries = 1024;
  unsigned kept_entries = 1024;
  std::uint64_t seed = 1;
};

MemberSettings settings_of(const RaftOptions& options);

/// One member of a raft group: the library with a log to apply to, and what is asked of it. Knows
/// neither threads nor sockets; everything happens inside of its calls and of `disk`'s callbacks.
class RaftMember {
 public:
  template <class T>
  using Answer = std::function<void(core::Result<T>)>;  // Called once, later or at once, and must
                                                        // not call the member.

  /// `changed` is called after everything that may have changed `standing` or the log.
  RaftMember(raft_io& disk, AppliedLog& log, const MemberSettings& settings, RaftWorld world,
             std::function<void()> changed);
  RaftMember(const RaftMember&) = delete;
  RaftMember& operator=(const RaftMember&) = delete;

  /// Reads what is stored, and takes part. Before anything else; `close` it even if this fails.
  core::Result<void> start();

  /// Answers whatever waits. This must live until `closed`, which may be called at once.
  void close(std::function<void()> closed);

  void receive(core::NodeId from, const RaftMessage& message);
  void receive_snapshot(core::NodeId from, SnapshotHead head, std::string bytes);

  /// Appends an encoded batch and answers its first index when it is committed. unavailable: this
  /// one does not lead, nothing happened. unknown: it lost its lead meanwhile.
  void propose(std::string batch, Answer<core::Index> answer);

  /// What is so already succeeds. Errors: ports::Consensus.
  enum class Change : std::uint8_t { add, give_vote, take_vote, remove };
  void change(Change what, core::NodeId node, const std::string& address, Answer<void> answer);

  /// All but `committed` and `alive_at`.
  ports::Standing standing() const;
  std::vector<ports::Consensus::Progress> progress() const;

 private:
  struct Proposal {
    std::string batch;
    Answer<core::Index> answer;
  };

  void connect_log();
  int apply(const raft_buffer& entry);
  int take_snapshot(raft_buffer** buffers, unsigned* count);
  int restore(raft_buffer& stored);

  void after_event();
  void begin_lead();
  void submit();
  void refuse_all();
  static core::Error error_of(int status);
  bool leads() const { return raft_.state == RAFT_LEADER; }
  bool is_settled() const { return leads() && settled_term_ == raft_.current_term; }

  const raft_server* find(core::NodeId node) const;
  bool is_so(Change what, core::NodeId node) const;
  core::Result<void> may_change(Change what, core::NodeId node) const;
  int begin_change(Change what, core::NodeId node, const std::string& address);
  void end_change(int status);
  void give_log_to_new();

  const MemberSettings settings_;
  AppliedLog& log_;
  std::function<void()> changed_;
  RaftIo io_;
  raft_fsm machine_{};
  raft raft_{};
  bool is_initialised_ = false;
  std::function<void()> closed_;

  std::uint64_t led_term_ = 0;      // The newest in which it leads or led.
  std::uint64_t settled_term_ = 0;  // The newest of whose barrier it knows that it was applied.
  struct raft_barrier barrier_ {};

  std::deque<Proposal> queue_;
  std::size_t queued_bytes_ = 0;
  std::deque<Proposal> in_flight_;    // Handed to the library together, without their batches.
  std::uint64_t next_in_flight_ = 0;  // Where the first of them lies in raft's log.
  struct raft_apply lot_ {};

  raft_change change_{};
  bool is_changing_ = false;    // The library is at it.
  Answer<void> change_answer_;  // Who waits for it, or for the rest of it.

  std::string snapshot_;  // While the disk writes it.
  raft_buffer snapshot_buffer_{};
  std::uint64_t bytes_since_snapshot_ = 0;
  std::uint64_t last_snapshot_bytes_ = 0;
};

}  // namespace adapters
