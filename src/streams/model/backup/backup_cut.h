#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

/// Builds the state that a backup contains (docs/internals/backup.md): the state right after
/// BeginBackup, plus each pending incarnation's commits up to its ReportBackupCut.
class BackupCut {
 public:
  /// `barrier` is the state right after a BeginBackup entry that was applied.
  explicit BackupCut(const View& barrier);

  /// Takes the next entry of the command log and the state right after it. A gap between two calls
  /// fails the cut. Does nothing once the cut is complete or has failed.
  void follow(const Command& command, const View& after);

  /// Incarnations that have not reported yet.
  const std::vector<core::Life>& pending() const { return pending_; }
  /// Why the cut cannot be completed; empty if it can.
  const std::string& failure() const { return failure_; }
  /// The number of commits that were added to the cut.
  std::uint64_t uploads() const { return uploads_; }
  bool is_complete() const { return pending_.empty() && failure_.empty(); }

  /// Of a complete cut: looks at up to `rows` more objects, and drops those that are not committed.
  /// Returns true after the last one.
  bool drop_unused_objects(std::size_t rows);

  /// Whether the stream may lack acknowledged records at its end, which are in a corrupt or skipped
  /// WAL.
  bool is_truncated(core::StreamId id, const StreamRow& row) const;

  const View& view() const { return view_; }

 private:
  bool is_pending(core::Life life) const;
  void add_commit(CommitObject command, const View& after);
  void add_report(const ReportBackupCut& report);

  View view_;
  core::Index followed_;
  std::vector<core::Life> pending_;
  std::string failure_;
  std::uint64_t uploads_ = 0;
  std::set<core::StreamId> corrupt_;
  std::set<core::NodeId> skipped_;  // Nodes that had an unrecovered WAL at the barrier.
  std::set<core::Life> uploading_;  // All incarnations that were pending at the barrier.
  core::ObjectId next_unchecked_{};
};

}  // namespace stream
