#pragma once

#include <vector>

#include "streams/engine/append/append_queue.h"
#include "streams/engine/append/idle_opener.h"
#include "streams/engine/append/pending_releases.h"
#include "streams/engine/lifecycle/use_keeper.h"

namespace drivers {

/// Opens the streams that are assigned to this node, and uploads and releases those that leave it.
class StreamTransfers {
 public:
  /// `wal_change` wakes the background loop, and is notified when that loop ends.
  StreamTransfers(EngineContext& context, StreamFinder& finder, AppendQueue& queue, UseKeeper& uses,
                  Uploader& uploader, ports::Signal& wal_change)
      : context_(context),
        finder_(finder),
        queue_(queue),
        uses_(uses),
        uploader_(uploader),
        wal_change_(wal_change) {}

  /// Opens the streams that the node adopted at its start.
  ports::Task<void> open_adopted();
  /// Starts the background loop, which ends when the engine stops.
  void start();
  bool is_running() const { return is_running_; }
  /// Releases all open streams during a shutdown. Their records must have been uploaded.
  ports::Task<core::Result<void>> release_all();
  const PendingReleases& releasing() const { return releasing_; }

 private:
  ports::Task<void> run();
  std::vector<core::StreamId> leaving() const;
  ports::Task<core::Result<void>> hand_over(std::vector<core::StreamId> streams);
  ports::Task<core::Result<void>> store_all_of(core::StreamId id);
  ports::Task<core::Result<void>> take_back(core::StreamId id);
  ports::Task<core::Result<void>> release(std::vector<core::StreamId> streams);
  bool is_releasing(core::StreamId id) const { return releasing_.contains(id); }
  bool is_leaving(core::StreamId id) const {
    return is_releasing(id) || context_.view()->transfers.contains(id);
  }
  void forget_released(core::StreamId id);

  EngineContext& context_;
  StreamFinder& finder_;
  AppendQueue& queue_;
  UseKeeper& uses_;
  Uploader& uploader_;
  ports::Signal& wal_change_;
  PendingReleases releasing_;
  IdleOpener idle_opener_{context_, finder_, releasing_};
  bool is_running_ = false;
};

}  // namespace drivers
