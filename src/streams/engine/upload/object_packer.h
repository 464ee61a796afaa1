#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/upload/linkable_segments.h"
#include "streams/engine/upload/wal_trimmer.h"
#include "streams/model/object/builder.h"

namespace drivers {

/// Chooses the records of one upload and adds them to a data object, in slices.
class ObjectPacker {
 public:
  /// The most batches of one stream between two pauses.
  static constexpr std::size_t kBatchesAtOnce = 1'024;
  /// The cost of a stream besides its batches, in steps of a slice.
  static constexpr std::size_t kStepsPerStream = 4;

  /// One stream's share of the upload.
  struct Part {
    core::StreamId id{};
    core::Offset upto = 0;
    bool with_end = false;
    std::optional<stream::StreamEnd> ended;
  };
  struct Choice {
    std::vector<core::StreamId> streams;  // In ascending order.
    bool has_rest = false;                // More streams are waiting.
  };

  ObjectPacker(EngineContext& context, BackupParticipant& backup, LinkableSegments& segments,
               const WalTrimmer& trimmer, Slice& slice)
      : context_(context), backup_(backup), segments_(segments), trimmer_(trimmer), slice_(slice) {}

  /// Takes only the records before the segments that may become objects.
  void spare_segments() { spares_segments_ = true; }
  /// Takes only the records before this WAL sequence number, and indexes them without a copy.
  void refer_to_segment(std::uint64_t end_sequence) { segment_end_ = end_sequence; }

  /// Returns the streams with the oldest WAL records, as many as fit into one object.
  ports::Task<Choice> choose();
  /// Adds the streams' records. A stream with corrupt WAL records is skipped and becomes read-only.
  ports::Task<core::Result<void>> fill_all(std::vector<core::StreamId> chosen,
                                           stream::ObjectBuilder& builder,
                                           std::vector<Part>& parts);

 private:
  bool is_in_scope(const CachedBatch& batch) const;
  core::Offset end_in_scope(const ActiveStream& stream) const;
  bool may_wait(const ActiveStream& stream, const CachedBatch& first) const;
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

  EngineContext& context_;
  BackupParticipant& backup_;
  LinkableSegments& segments_;
  const WalTrimmer& trimmer_;
  Slice& slice_;
  bool spares_segments_ = false;
  std::optional<std::uint64_t> segment_end_;
};

}  // namespace drivers
