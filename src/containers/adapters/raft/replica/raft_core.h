#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/core/ids.h"
#include "base/core/random.h"
#include "containers/adapters/raft/raft_message.h"
#include "containers/adapters/raft/replica/raft_entries.h"
#include "containers/adapters/raft/replica/raft_storage.h"
#include "containers/adapters/raft/replica/raft_world.h"

struct raft;
struct raft_event;
struct raft_message;

namespace adapters {

/// Send a member up to `count` entries that follow `previous_index`.
struct SendEntries {
  std::uint64_t previous_index = 0;
  std::uint64_t previous_term = 0;
  std::uint64_t count = 0;
};

/// The member needs entries that have been compacted away.
struct SendSnapshot {};

using CoreMessage = std::variant<SendEntries, SendSnapshot, AppendResult, VoteRequest, VoteResult>;

/// The result of an event. The caller stores `RaftCore::vote`, then handles the fields in order.
struct CoreUpdate {
  std::string failure;  // Not empty: the member must stop.
  std::uint64_t first_index = 0;
  std::vector<RaftEntry> entries;  // Replace the log from `first_index` on.
  bool installs_snapshot = false;  // Replace the log with the snapshot that was received.
  std::vector<std::pair<core::NodeId, CoreMessage>> messages;
};

/// libraft's state machine (`raft_step`) with our types. It does no I/O and adds no decisions.
/// `clock` supplies the time of each event.
class RaftCore {
 public:
  RaftCore(const MemberSettings& settings, const RaftStorage& clock);
  RaftCore(const RaftCore&) = delete;
  RaftCore& operator=(const RaftCore&) = delete;
  ~RaftCore();

  /// Starts as a follower that knows no leader, or as the leader if it is the only voter. Discards
  /// any earlier state. All of `entries` is durable, and committed up to `applied_index`.
  CoreUpdate start(RaftVote vote, const RaftEntries& entries, std::uint64_t applied_index);

  CoreUpdate receive(core::NodeId from, const AppendEntries& append);
  CoreUpdate receive(core::NodeId from, const AppendResult& result);
  CoreUpdate receive(core::NodeId from, const VoteRequest& request);
  CoreUpdate receive(core::NodeId from, const VoteResult& result);
  CoreUpdate receive(core::NodeId from, const SnapshotHead& head);
  CoreUpdate tick();
  /// For the leader. The entries have the current term.
  CoreUpdate submit(const std::vector<RaftEntry>& entries);

  CoreUpdate entries_are_durable(std::uint64_t index);
  CoreUpdate snapshot_is_installed(const SnapshotPoint& point);
  CoreUpdate snapshot_is_taken(const SnapshotPoint& point, unsigned kept_entries);
  /// Has no effect unless this is the library's one uncommitted configuration.
  CoreUpdate configuration_is_committed(const RaftConfiguration& configuration);

  RaftVote vote() const;
  bool is_leader() const;
  bool is_candidate() const;
  std::optional<core::NodeId> leader() const;
  std::uint64_t commit_index() const;
  /// For the leader: how far that member's log is known to equal its own.
  std::uint64_t match_index(core::NodeId node) const;
  /// For a follower: it has not heard from a leader for its randomized election timeout.
  bool has_timed_out() const;

 private:
  CoreUpdate step(raft_event& event);
  CoreUpdate deliver(core::NodeId from, raft_message& message);

  const MemberSettings settings_;
  const RaftStorage& clock_;
  core::Random random_;
  std::unique_ptr<raft> raft_;
};

}  // namespace adapters
