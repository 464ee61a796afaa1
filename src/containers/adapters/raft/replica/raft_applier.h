#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/replica/raft_storage.h"

namespace adapters {

/// Applies raft's committed entries to the command log, and decides when a snapshot is worth it.
class RaftApplier {
 public:
  RaftApplier(AppliedLog& log, unsigned snapshot_entries, std::uint64_t due_bytes)
      : log_(log), snapshot_entries_(snapshot_entries), due_bytes_(due_bytes) {}

  /// The last entry of raft's log that was applied.
  std::uint64_t index() const { return index_; }

  /// Applies the next entry. For a command, returns the index of its first payload.
  core::Result<std::optional<core::Index>> apply(const RaftEntry& entry);
  core::Result<void> restore(const RaftSnapshot& snapshot);

  /// The applied state, as the content of a snapshot.
  std::string encode() const { return log_.encode(); }
  /// The same, if enough entries or bytes were applied since the last snapshot, and at least as
  /// many bytes as that snapshot had.
  std::optional<std::string> take_snapshot_if_due();

 private:
  void note_snapshot(std::uint64_t bytes);

  AppliedLog& log_;
  const unsigned snapshot_entries_;
  const std::uint64_t due_bytes_;
  std::uint64_t index_ = 0;
  std::uint64_t snapshot_index_ = 0;
  std::uint64_t snapshot_bytes_ = 0;
  std::uint64_t bytes_since_snapshot_ = 0;
};

}  // namespace adapters
