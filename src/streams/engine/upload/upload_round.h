#pragma once

#include <vector>

#include "streams/engine/upload/object_packer.h"

namespace drivers {

/// One upload: builds a data object for many streams, stores and commits it, and trims the WAL. It
/// also commits the ends of closed streams. No record is released before its commit.
class UploadRound {
 public:
  UploadRound(EngineContext& context, BackupParticipant& backup, LinkableSegments& segments,
              WalTrimmer& trimmer, Slice& slice)
      : context_(context), backup_(backup), segments_(segments), trimmer_(trimmer), slice_(slice) {}

  /// Call once. With `spares_segments`, records whose segment may become an object are not copied.
  ports::Task<core::Result<void>> run(bool spares_segments);
  /// Whether the round left records that were due.
  bool has_rest() const { return has_rest_; }

 private:
  void learn_commits(const std::vector<core::StreamId>& streams);
  ports::Task<core::Result<void>> upload(std::vector<core::StreamId> chosen);
  ports::Task<core::Result<void>> upload_segment(stream::TrackedSegment segment);
  ports::Task<core::Result<bool>> link_segment(const stream::TrackedSegment& segment,
                                               std::uint64_t segment_bytes);
  ports::Task<core::Result<void>> complete();
  stream::CommitObject commit_command() const;
  ports::Task<core::Result<bool>> commit();
  ports::Task<void> mark();
  void forget_producers(ActiveStream& stream);

  EngineContext& context_;
  BackupParticipant& backup_;
  LinkableSegments& segments_;
  WalTrimmer& trimmer_;
  Slice& slice_;
  ObjectPacker packer_{context_, backup_, segments_, trimmer_, slice_};
  core::ObjectId object_{};  // 0 if the round commits only the ends of streams.
  stream::BuiltObject built_;
  std::vector<ObjectPacker::Part> parts_;
  bool is_linked_ = false;
  bool has_rest_ = false;
};

}  // namespace drivers
