#pragma once

#include "streams/engine/append/pending_releases.h"
#include "streams/engine/append/stream_finder.h"
#include "streams/engine/context.h"

namespace drivers {

/// Opens streams for writing: loads their producers and gets a stream epoch from the command log.
class StreamOpener {
 public:
  StreamOpener(EngineContext& context, StreamFinder& finder, const PendingReleases& releasing)
      : context_(context), finder_(finder), releasing_(releasing) {}

  /// Returns the stream if it can take an append now, and otherwise null. `found` is current.
  ActiveStream* if_writable(const FoundStream& found);

  /// Returns the stream once if_writable() does. The pointer is valid until the next suspension.
  /// not_found: the stream was deleted. Other errors are those of StreamFinder::look_up().
  ports::Task<core::Result<ActiveStream*>> writable(core::StreamId id);

 private:
  stream::Route route_of(const FoundStream& found) const;
  ports::Task<core::Result<void>> open_once(FoundStream found);
  ports::Task<core::Result<void>> open(core::StreamId id);
  bool take_opened(core::StreamId id);

  EngineContext& context_;
  StreamFinder& finder_;
  const PendingReleases& releasing_;
};

}  // namespace drivers
