#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/context.h"
#include "streams/engine/storage/uploader_cut.h"
#include "streams/model/object/builder.h"
#include "streams/model/plan/segment_tracker.h"

namespace drivers {

/// Moves what is only in the write-ahead log into data objects: builds one object for many streams,
/// stores it, commits it, and trims the log. Also commits the ends of streams.
///
/// Everything may fail and is tried again; nothing is forgotten before the command log has it.
class Uploader {
 public:
  explicit Uploader(EngineContext& context)
      : context_(context),
        segments_(make_tracker(context.options)),
        slice_(context.ports.executor),
        finished_(context.ports.executor) {}

  /// Until `stop`: uploads when enough waits, or when the oldest has waited long enough.
  ports::Task<void> run();

  /// To be called whenever something became durable; wakes `run` if that changes what it waits for.
  void look() {
    if (is_waiting_for_work_ || is_enough()) context_.upload_wanted.notify_all();
  }

  /// One round now: all that waits, or as much as goes into one object. An error: it could not, for
  /// now, and all is as before.
  ports::Task<core::Result<void>> upload_now() { return upload_round(false); }

  /// Ends `run`; returns when it has ended.
  ports::Task<void> stop();

  /// Trims this life's log, and removes those of earlier lives once nothing in them is needed.
  ports::Task<void> trim_logs();

  /// Makes this uploader take part in backups. Call it once, before the first append.
  void watch_backups();
  /// Call this before an entry of `stream` becomes durable.
  void before_durable(const ActiveStream& stream) {
    if (cut_) cut_->save(stream);
  }

  /// Call this for every entry that becomes durable, even if its stream has been deleted.
  void note_entry(core::StreamId stream, const WalPlace& place);

  void set_wal(ports::Wal* wal) { wal_ = wal; }
  void add_earlier_life(core::Life life) { earlier_.push_back(life); }
  /// Logs of earlier lives that are not removed yet.
  std::size_t earlier_lives() const { return earlier_.size(); }
  /// After the last durable record of this life's log.
  std::uint64_t next_sequence() const { return next_sequence_; }
  void note_durable(std::uint64_t sequence) { next_sequence_ = sequence + 1; }

  /// Whether the WAL has been trimmed up to its newest record.
  bool is_trimmed() const { return trimmed_ == next_sequence_; }

 private:
  // Of a slice: batches of one stream, and what a stream costs besides.
  static constexpr std::size_t kBatchesAtOnce = 1'024;
  static constexpr std::size_t kStepsPerStream = 4;

  /// What one object, or one commit of ends, has of a stream.
  struct Part {
    core::StreamId id{};
    core::Offset upto = 0;
    bool with_end = false;
    std::optional<stream::StreamEnd> ended;
  };
  struct Load {
    core::ObjectId object{};  // 0: only ends, nothing to store.
    stream::BuiltObject built;
    std::vector<Part> parts;
  };

  /// Which of the waiting records one round takes.
  struct Scope {
    bool spares_segments = false;  // Only those before the segments that may become objects.
    std::optional<stream::TrackedSegment> segment{};  // Only those of this segment.
  };

  bool has_enough_bytes() const;
  bool is_enough() const {
    return has_enough_bytes() ||
           next_sequence_ - uploaded_sequence_ >= context_.options.upload_records;
  }
  bool has_work() const { return cut_ || !context_.active.dirty().empty(); }
  ports::Task<void> wait_for_work();
  ports::Task<core::Result<void>> upload_round(bool spares_segments);
  ports::Task<core::Result<void>> upload_alone(bool spares_segments);
  ports::Task<core::Result<void>> upload(std::vector<core::StreamId> chosen);
  ports::Task<core::Result<void>> fill_all(std::vector<core::StreamId> chosen,
                                           stream::ObjectBuilder& builder, Load& load);
  ports::Task<core::Result<void>> complete(const Load& load);
  void learn_commits(const std::vector<core::StreamId>& streams);
  bool may_wait(const ActiveStream& stream, const CachedBatch& first) const;
  ports::Task<std::vector<core::StreamId>> choose();
  static std::vector<CachedBatch> next_batches(const ActiveStream& stream, core::Offset from,
                                               core::Offset until);
  stream::ProducerTable producers_after(const Part& part, const ActiveStream& stream);
  ports::Task<core::Result<void>> check_life();
  void set_aside(core::StreamId id, const std::string& why);
  ports::Task<core::Result<void>> fill(core::StreamId id, stream::ObjectBuilder& builder,
                                       std::vector<Part>& parts);
  ports::Task<core::Result<void>> pack(Part& part, core::Offset until,
                                       stream::ObjectBuilder& builder);
  core::Result<void> add_batches(core::StreamId id, const std::vector<core::Bytes>& batches,
                                 stream::BatchTimes times,
                                 const std::vector<std::uint64_t>& positions,
                                 stream::ObjectBuilder& builder) const;
  ports::Task<core::Result<bool>> commit(const Load& load);
  stream::CommitObject commit_command(const Load& load) const;
  ports::Task<void> mark(const Load& load);
  void forget_producers(ActiveStream& stream);
  ports::Task<void> remove_log(core::Life life);
  void note_trim_failure(const core::Error& error);

  // Segment objects, uploader_segments.cc.
  static std::optional<stream::SegmentTracker> make_tracker(const EngineOptions& options);
  bool may_link() const;
  bool is_in_scope(const CachedBatch& batch) const;
  core::Offset end_in_scope(const ActiveStream& stream) const;
  ports::Task<core::Result<void>> upload_segment(stream::TrackedSegment segment);
  bool is_next_for_all(const stream::TrackedSegment& segment) const;
  ports::Task<core::Result<bool>> link_segment(Load& load, std::uint64_t segment_bytes);

  // Backups, uploader_backup.cc.
  void follow_backups(const stream::View& state);
  void note_waiting_backup(std::string_view entry);
  /// Returns the active stream, or the copy that the cut has kept of a deleted one, or null.
  const ActiveStream* source(core::StreamId id);
  bool needs_upload(core::StreamId id);
  const UploadCut::Point* cut_point(core::StreamId id) const {
    return cut_ ? cut_->point(id) : nullptr;
  }
  ports::Task<core::Result<void>> report_cut();

  EngineContext& context_;
  std::optional<stream::SegmentTracker> segments_;  // None: every record is copied.
  Scope scope_;                                     // Of the round in progress.
  ports::Wal* wal_ = nullptr;
  std::vector<core::Life> earlier_;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t uploaded_sequence_ = 0;  // What it was when the last upload began.
  std::uint64_t trimmed_ = 0;
  std::optional<core::Time> trim_failure_logged_at_;
  core::Time next_idle_trim_{0};
  bool is_trim_pending_ = false;  // The last trim failed.
  int removals_ = 0;              // Of earlier lives' logs, under way.
  bool is_uploading_ = false;
  bool is_running_ = false;
  bool is_stopping_ = false;
  bool is_waiting_for_work_ = false;
  bool is_rest_left_ = false;       // More waits than the last object took.
  bool is_backup_waiting_ = false;  // The next round starts at once, even after a failure.
  std::optional<UploadCut> cut_;    // While set, nothing beyond it is uploaded.
  std::shared_ptr<void> alive_ = std::make_shared<int>();  // For listeners that outlive this.
  Slice slice_;
  ports::Signal finished_;  // A round, or `run`, is over.
};

}  // namespace drivers
