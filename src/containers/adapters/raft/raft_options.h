#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/time.h"

namespace adapters {

/// Raft takes a snapshot after this many bytes of entries, even if they are few.
inline constexpr std::size_t kRaftSnapshotBytes = std::size_t{4} << 20;
/// Limits the entries that stay behind a snapshot, in raft's log and in the command log.
inline constexpr std::size_t kRaftKeptBytes = std::size_t{2} << 20;

/// How one member of a raft group keeps its log, docs/internals/raft.md.
struct RaftOptions {
  std::string directory;  // Of this member and this group alone.
  core::ClusterIdentity cluster;
  core::NodeId self{};

  /// Called on the log's own thread when this member cannot go on (its disk failed, say), before
  /// anything can come of it. Has to end the process: nothing happens in the log after it. Empty:
  /// it is said on standard error, and the process aborts.
  std::function<void(const std::string& why)> on_fatal;

  /// A follower that hears of no leader for one to two of these begins an election, and a leader
  /// that hears of no majority for one of them gives up.
  core::Time election_timeout = std::chrono::milliseconds(500);
  core::Time heartbeat = std::chrono::milliseconds(100);
  /// How long a follower waits for the leader's answer to what it forwarded, and for the entries
  /// themselves after that.
  core::Time answer_timeout = std::chrono::seconds(5);

  // Of raft's own log: a snapshot is due after so many entries, and so many stay behind it for
  // members that lag a little.
  unsigned snapshot_entries = 1024;
  unsigned kept_entries = 1024;

  std::size_t segment_bytes = std::size_t{4} << 20;   // Of each file of the log.
  std::size_t reserve_bytes = std::size_t{16} << 20;  // Kept back to start with on a full disk.
  std::uint64_t seed = 1;  // Of elections' timing; has to differ between members.
};

}  // namespace adapters
