#pragma once

#include <memory>

#include "streams/engine/append/append_queue.h"
#include "streams/engine/lifecycle/use_keeper.h"

namespace drivers {

/// Writes the current time to the command log of a single node, so that the next start can detect a
/// jump of the clock. This also persists entries that the log has kept in memory
/// (LogSpace::memory).
ports::Task<core::Result<void>> record_time(EngineContext& context);

/// Creates this incarnation's write-ahead log (WAL), and deletes it after a clean shutdown.
class WalOpener {
 public:
  /// `wal_change` wakes the retry loop, and is notified when that loop ends.
  WalOpener(EngineContext& context, AppendQueue& queue, UseKeeper& uses, Uploader& uploader,
            ports::Signal& wal_change)
      : context_(context),
        queue_(queue),
        uses_(uses),
        uploader_(uploader),
        wal_change_(wal_change) {}

  /// Returns false if the store is full or unavailable. The node then serves reads and deletes, and
  /// refuses appends until a retry in the background succeeds.
  ports::Task<core::Result<bool>> open();
  bool is_retrying() const { return is_retrying_; }
  /// Does nothing if the WAL holds records that are not uploaded. No write may be in flight.
  ports::Task<core::Result<void>> close_and_delete();

 private:
  ports::Task<core::Result<void>> try_open();
  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create();
  ports::Task<core::Result<void>> check_generation();
  ports::Task<void> retry();

  EngineContext& context_;
  AppendQueue& queue_;
  UseKeeper& uses_;
  Uploader& uploader_;
  ports::Signal& wal_change_;
  bool is_retrying_ = false;
  /// The WAL's registration was retried, so an earlier attempt may still reach the command log.
  bool may_register_late_ = false;
};

}  // namespace drivers
