#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "containers/adapters/raft/raft_message.h"
#include "containers/adapters/raft/replica/raft_configuration.h"

namespace adapters {

/// Raft's log in memory, including entries that are not durable yet: the point of the newest
/// snapshot, a few entries before it, and all entries after it. The library tracks only terms.
class RaftEntries {
 public:
  RaftEntries() = default;
  /// `entries` start at `first_index`, which is at most one past the snapshot.
  RaftEntries(SnapshotPoint snapshot, std::uint64_t first_index, std::vector<RaftEntry> entries);

  std::uint64_t first_index() const { return offset_ + 1; }
  std::uint64_t last_index() const { return offset_ + entries_.size(); }
  std::uint64_t last_term() const { return term_at(last_index()); }
  std::uint64_t snapshot_index() const { return snapshot_index_; }

  /// 0 if the entry is not in the log, or was compacted away.
  std::uint64_t term_at(std::uint64_t index) const;
  const RaftEntry& at(std::uint64_t index) const { return entries_.at(index - first_index()); }

  /// The newest configuration. It is in effect even before it is committed.
  const RaftConfiguration& configuration() const { return configurations_.back(); }
  /// `index` is not before the snapshot.
  const RaftConfiguration& configuration_at(std::uint64_t index) const;
  SnapshotPoint point_at(std::uint64_t index) const;

  /// Replaces the entries from `first_index` on.
  void append(std::uint64_t first_index, std::vector<RaftEntry> entries);
  /// Lowers `max_entries` until that many entries up to `index` fit `max_bytes`, but not below 1.
  unsigned count_within(std::uint64_t index, unsigned max_entries, std::size_t max_bytes) const;
  /// Records a snapshot at `index`, and drops all but the last `kept` entries that it covers.
  void compact(std::uint64_t index, std::uint64_t kept);

 private:
  void push(RaftEntry entry);

  std::uint64_t snapshot_index_ = 0;
  std::uint64_t snapshot_term_ = 0;
  std::uint64_t offset_ = 0;  // The index before the first entry.
  std::deque<RaftEntry> entries_;
  std::deque<RaftConfiguration> configurations_{1};  // The snapshot's, then the later ones.
};

}  // namespace adapters
