#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "base/drivers/slice.h"
#include "streams/engine/upload/linkable_segments.h"
#include "streams/engine/upload/wal_trimmer.h"

namespace drivers {

/// Decides when records move from the write-ahead log to data objects. It runs one UploadRound at a
/// time, and retries after failures.
class Uploader {
 public:
  explicit Uploader(EngineContext& context)
      : context_(context), slice_(context.ports.executor), finished_(context.ports.executor) {}

  /// Uploads whenever enough records wait or the oldest one is due, until stop() is called.
  ports::Task<void> run();

  /// Call after each flush of the WAL. Wakes run() if necessary.
  void look() {
    if (is_waiting_for_work_ || is_enough()) context_.upload_wanted.notify_all();
  }

  /// Uploads as many waiting records as fit into one object. It is safe to retry after an error.
  ports::Task<core::Result<void>> upload_now() { return upload_round(false); }

  /// Waits for the running round, or else runs one. Concurrent callers thus share their uploads.
  ports::Task<core::Result<void>> join_upload();

  /// Ends `run`; returns when it has ended.
  ports::Task<void> stop();

  /// Returns once data objects hold the stream's records before `end`, which must be durable.
  ports::Task<core::Result<void>> store_up_to(core::StreamId id, core::Offset end);

  /// Makes this uploader take part in backups. Call it once, before the first append.
  void watch_backups();
  /// Call this before an entry of `stream` becomes durable.
  void before_durable(const ActiveStream& stream) {
    if (backup_.cut()) backup_.cut()->save(stream);
  }

  WalTrimmer& trimmer() { return trimmer_; }
  LinkableSegments& segments() { return segments_; }

 private:
  bool is_enough() const {
    return segments_.has_enough_bytes() ||
           trimmer_.next_sequence() - uploaded_sequence_ >= context_.options.upload_records;
  }
  bool has_work() { return backup_.cut() || !context_.active.dirty().empty(); }
  ports::Task<void> wait_for_work();
  ports::Task<core::Result<void>> upload_round(bool spares_segments);
  void note_waiting_backup(std::string_view entry);

  EngineContext& context_;
  BackupParticipant backup_{context_};
  LinkableSegments segments_{context_};
  WalTrimmer trimmer_{context_, backup_};
  std::uint64_t uploaded_sequence_ = 0;  // The length of the WAL when the last round began.
  core::Time next_idle_trim_{0};
  bool is_uploading_ = false;
  bool is_running_ = false;
  bool is_stopping_ = false;
  bool is_waiting_for_work_ = false;
  bool is_rest_left_ = false;       // The last round left records that were due.
  bool is_backup_waiting_ = false;  // The next round starts at once, even after a failure.
  std::shared_ptr<void> alive_ = std::make_shared<int>();  // For listeners that outlive this.
  Slice slice_;
  ports::Signal finished_;  // A round, or `run`, is over.
};

}  // namespace drivers
