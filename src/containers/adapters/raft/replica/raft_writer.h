#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "containers/adapters/raft/replica/raft_storage.h"

namespace adapters {

/// Queues a member's writes and gives them to the storage one at a time, because the library's
/// storage mishandles a truncation that overlaps another write. Appends that wait are merged.
class RaftWriter {
 public:
  struct Listener {
    std::function<void()> written;                       // After every successful write.
    std::function<void(const RaftSnapshot&)> installed;  // Before `written`.
    std::function<void(const core::Error&)> failed;      // Nothing is written after this.
  };

  /// The storage has the log up to `durable_index`.
  RaftWriter(RaftStorage& storage, std::uint64_t durable_index, Listener listener);

  /// Replaces the entries from `first_index` on.
  void append(std::uint64_t first_index, std::vector<RaftEntry> entries);
  /// A snapshot of this member's own log; see RaftStorage::write_snapshot.
  void save_snapshot(RaftSnapshot snapshot, unsigned kept);
  /// A snapshot from the leader, which replaces the log.
  void install_snapshot(RaftSnapshot snapshot);

  /// The log, as it is after all queued writes, is durable up to this index.
  std::uint64_t durable_index() const { return durable_index_; }
  bool is_idle() const { return queue_.empty(); }
  bool has_snapshot() const;
  /// How long the current write has been in progress.
  std::uint64_t waited_ms() const { return is_idle() ? 0 : storage_.now_ms() - started_at_ms_; }

 private:
  struct Write {
    std::uint64_t first_index = 0;
    std::vector<RaftEntry> entries;
    std::size_t bytes = 0;
    std::optional<RaftSnapshot> snapshot;
    unsigned kept = 0;
    std::uint64_t reaches = 0;  // The durable index after this write.
  };

  void invalidate_from(std::uint64_t index);
  void enqueue(Write write);
  void start_next();
  void finish(const core::Result<void>& result);

  RaftStorage& storage_;
  Listener listener_;
  std::deque<Write> queue_;  // The first one is in progress.
  std::uint64_t durable_index_;
  std::uint64_t started_at_ms_ = 0;
};

}  // namespace adapters
