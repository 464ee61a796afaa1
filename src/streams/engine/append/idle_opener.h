#pragma once

#include "streams/engine/append/pending_releases.h"
#include "streams/engine/append/stream_finder.h"
#include "streams/engine/context.h"

namespace drivers {

/// Opens this node's streams before their first append, so that appends do not need the command
/// log. Most commands that assign a stream also open it. This class opens the rest: after a start,
/// a change of the format level, or a transfer that ended without a move. It loads no stream.
class IdleOpener {
 public:
  IdleOpener(EngineContext& context, StreamFinder& finder, const PendingReleases& releasing)
      : context_(context), finder_(finder), releasing_(releasing) {}

  /// Does nothing if no stream is waiting, or the node has no write-ahead log. After a failure the
  /// caller must release no stream until a later call has succeeded, unless the node is stopping.
  ports::Task<core::Result<void>> open_all();

  /// Call before proposing a release. A delayed copy of that command would close a stream that is
  /// reopened at the same epoch, so each later opening raises the epoch.
  void note_release() { has_released_ = true; }
  /// Call when a release has left a stream closed on this node.
  void note_closed() { is_due_ = true; }

 private:
  std::optional<stream::StreamOpening> opening_of(core::StreamId id, const stream::StreamRow& row);
  stream::OpenStreams next_command(std::optional<core::StreamId>& from);

  EngineContext& context_;
  StreamFinder& finder_;
  const PendingReleases& releasing_;
  bool is_due_ = true;
  bool has_released_ = false;
};

}  // namespace drivers
