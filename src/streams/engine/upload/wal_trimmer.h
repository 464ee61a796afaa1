#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "streams/engine/context.h"
#include "streams/engine/upload/backup_participant.h"

namespace drivers {

/// Deletes the write-ahead log (WAL) records that are no longer needed.
class WalTrimmer {
 public:
  WalTrimmer(EngineContext& context, BackupParticipant& backup)
      : context_(context), backup_(backup), removed_(context.ports.executor) {}

  void set_wal(ports::Wal* wal) { wal_ = wal; }
  void add_earlier_lives(const std::vector<core::Life>& lives) {
    earlier_.insert(earlier_.end(), lives.begin(), lives.end());
  }
  void note_durable(std::uint64_t sequence) { next_sequence_ = sequence + 1; }

  /// Trims this incarnation's WAL, and deletes those of earlier incarnations that have no needed
  /// record. The next call retries whatever fails.
  ports::Task<void> trim();
  /// The earliest time for a trim that no caller waits for. See EngineOptions::cleanup_interval.
  core::Time due_at() const;

  /// The number of WALs of earlier incarnations that wait for their deletion.
  std::size_t earlier_lives() const { return earlier_.size(); }
  /// The sequence number after the last durable record of this incarnation's WAL.
  std::uint64_t next_sequence() const { return next_sequence_; }
  /// The sequence number of the first record that is not trimmed.
  std::uint64_t first_sequence() const { return trimmed_; }
  bool is_trimmed() const { return trimmed_ == next_sequence_; }
  /// Whether the WAL has deleted what it can of the records before `sequence`.
  bool has_trimmed(std::uint64_t sequence) const {
    return trimmed_ >= sequence && deletions_ == 0 && !has_deletion_failed_;
  }
  /// Whether the WALs of earlier incarnations are gone.
  bool has_removed_earlier() const { return earlier_.empty() && removals_ == 0; }
  bool has_failed() const { return is_trim_pending_; }

 private:
  ports::Task<void> remove_log(core::Life life);
  void note_trim_failure(const core::Error& error);

  EngineContext& context_;
  BackupParticipant& backup_;
  ports::Wal* wal_ = nullptr;
  std::vector<core::Life> earlier_;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t trimmed_ = 0;
  core::Time trimmed_at_{0};
  std::uint64_t uploaded_at_trim_ = 0;  // EngineStats::upload_bytes at that time.
  std::optional<core::Time> trim_failure_logged_at_;
  bool is_trim_pending_ = false;      // The last trim failed.
  int deletions_ = 0;                 // Running calls of Wal::trim().
  bool has_deletion_failed_ = false;  // In the last such call that has returned.
  int removals_ = 0;                  // Running calls of remove_log().
  ports::Signal removed_;
};

}  // namespace drivers
