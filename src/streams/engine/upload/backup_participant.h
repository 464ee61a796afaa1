#pragma once

#include <optional>

#include "streams/engine/context.h"
#include "streams/engine/upload/upload_cut.h"

namespace drivers {

/// This node's part in an online backup. While there is a cut, uploads take no record beyond it.
class BackupParticipant {
 public:
  explicit BackupParticipant(EngineContext& context) : context_(context) {}

  /// Takes a cut if a backup is waiting for this node. Call it before the first append.
  void start();
  /// Call after each applied entry. Returns true if a new cut was taken.
  bool follow(const stream::View& state);
  /// Reports that the cut is uploaded or has failed, and then drops it.
  ports::Task<core::Result<void>> report_cut();

  /// Null unless a backup is waiting for this node. Valid until the next suspension.
  UploadCut* cut() { return cut_ ? &*cut_ : nullptr; }
  const UploadCut::Point* cut_point(core::StreamId id) const {
    return cut_ ? cut_->point(id) : nullptr;
  }
  /// Returns the active stream, or the copy that the cut has kept of a deleted one, or null.
  const ActiveStream* source(core::StreamId id);
  bool needs_upload(core::StreamId id);

 private:
  EngineContext& context_;
  std::optional<UploadCut> cut_;
};

}  // namespace drivers
