#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "base/ports/command_log.h"

namespace adapters {

/// The command log as far as raft has committed it, in memory: the newest snapshot and the entries
/// behind it. Raft's own snapshots are its encoding. While the entries exceed kRaftKeptBytes, those
/// that the snapshot covers are dropped without a call of truncate().
///
/// Called from any thread.
class AppliedLog {
 public:
  /// An empty one goes on behind that snapshot.
  void begin_after(ports::LogSnapshot snapshot);

  /// Appends a batch and returns its first index.
  core::Index apply(std::vector<std::string> batch);

  core::Index last() const;
  core::Result<std::vector<ports::LogEntry>> read(core::Index after, std::size_t limit) const;

  std::optional<ports::LogSnapshot> snapshot() const;
  core::Index snapshot_index() const;  // 0: there is none.
  /// Keeps it if it is the newest.
  void keep_snapshot(ports::LogSnapshot snapshot);
  core::Result<void> truncate(core::Index upto);

  std::string encode() const;

  /// Becomes what was encoded; a newer snapshot of its own stays. corrupt or invalid: see the line;
  /// nothing has changed.
  core::Result<void> restore(std::string_view bytes);

 private:
  void drop_truncated();

  mutable std::mutex mutex_;
  std::uint64_t truncated_ = 0;      // How many entries were dropped from the front.
  std::uint64_t base_checksum_ = 0;  // The running one at the last of those.
  std::deque<ports::LogEntry> entries_;
  std::size_t bytes_ = 0;  // Of the payloads in `entries_`.
  std::optional<ports::LogSnapshot> snapshot_;
  core::Index truncate_to_{0};  // May be ahead of the entries, after a start.
};

}  // namespace adapters
