#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/adapters/raft/raft_message.h"
#include "containers/adapters/raft/replica/raft_configuration.h"

namespace adapters {

/// A member's current term, and whom it voted for in that term (0: nobody).
struct RaftVote {
  std::uint64_t term = 0;
  std::uint64_t voted_for = 0;
  bool operator==(const RaftVote&) const = default;
};

struct RaftSnapshot {
  SnapshotPoint point;
  std::string bytes;
};

/// Everything that a member has stored.
struct StoredRaftLog {
  RaftVote vote;
  std::optional<RaftSnapshot> snapshot;
  std::uint64_t first_index = 1;  // Of `entries`. The snapshot may cover some of them.
  std::vector<RaftEntry> entries;
};

/// The disk and the clock of one member: RaftDisk, or the simulation's MemoryDisk. Used from one
/// thread. At most one `write_` call is in progress at a time.
class RaftStorage {
 public:
  /// Called after the write is durable or has failed, and never from inside the call.
  using Done = std::function<void(const core::Result<void>&)>;

  RaftStorage() = default;
  RaftStorage(const RaftStorage&) = delete;
  RaftStorage& operator=(const RaftStorage&) = delete;
  virtual ~RaftStorage() = default;

  /// The first call. corrupt: a file is damaged.
  virtual core::Result<StoredRaftLog> load() = 0;

  /// Calls `tick` every `interval_ms` until `close`.
  virtual void start(unsigned interval_ms, std::function<void()> tick) = 0;
  virtual std::uint64_t now_ms() const = 0;

  /// Blocks until the vote is durable.
  virtual core::Result<void> store_vote(RaftVote vote) = 0;

  /// Replaces the stored entries from `first_index` on.
  virtual void write_entries(std::uint64_t first_index, std::vector<RaftEntry> entries,
                             Done done) = 0;

  /// Stores the snapshot. Keeps the entries after it, and at least the last `kept` that it covers.
  /// With `kept` 0 the snapshot replaces the whole log.
  virtual void write_snapshot(RaftSnapshot snapshot, unsigned kept, Done done) = 0;

  /// The last call, also after a failed `load`. No `Done` follows. `closed` may be called at once.
  virtual void close(std::function<void()> closed) = 0;
};

}  // namespace adapters
