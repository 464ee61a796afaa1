#pragma once

#include <map>
#include <string>

#include "streams/engine/active_stream.h"

namespace drivers {

/// The records that were durable on this node when it applied a BeginBackup entry
/// (docs/internals/backup.md). It is copy-on-write: a stream without a saved point has not changed
/// since that entry, so taking the cut needs no pass over the streams.
class UploadCut {
 public:
  /// The durable state of a stream at the cut.
  struct Point {
    core::Offset end = 0;
    bool is_ended = false;
    stream::ProducerTable producers;  // Empty if there was nothing to upload.
  };

  explicit UploadCut(core::Index backup) : backup_(backup) {}

  core::Index backup() const { return backup_; }

  /// Saves the stream's durable state, unless an earlier call has.
  void save(const ActiveStream& stream);
  /// Null: the stream has not changed.
  const Point* point(core::StreamId id) const;
  /// Whether records or an end that belong to the cut are not committed yet.
  bool needs_upload(const ActiveStream& stream) const;

  /// Keeps a copy of a stream that is being deleted, if the cut still needs its records.
  void keep(const ActiveStream& stream);
  ActiveStream* kept(core::StreamId id);
  const std::map<core::StreamId, ActiveStream>& all_kept() const { return kept_; }
  /// Notes a commit of a kept stream. Does nothing for other streams.
  void mark_kept(core::StreamId id, core::Offset upto, bool with_end);

  /// Only the first reason is kept.
  void fail(const std::string& reason);
  const std::string& failure() const { return failure_; }

 private:
  core::Index backup_;
  std::map<core::StreamId, Point> points_;
  std::map<core::StreamId, ActiveStream> kept_;
  std::string failure_;
};

/// Returns the stream's producers as of its durable records, without the appends in flight.
stream::ProducerTable producers_at_tail(const ActiveStream& stream);

}  // namespace drivers
