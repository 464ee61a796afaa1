#pragma once

#include "base/drivers/slice.h"
#include "streams/engine/context.h"
#include "streams/engine/lifecycle/use_keeper.h"
#include "streams/engine/storage/compactor.h"
#include "streams/engine/storage/damage_watch.h"
#include "streams/engine/storage/deletion_guard.h"

namespace drivers {

/// What must happen now and then: expires streams, tells the command log when streams were last
/// used, merges small objects, and removes doomed ones from the store. Each pass looks at the view
/// and does what is missing; what fails is left for the next.
class Caretaker {
 public:
  Caretaker(EngineContext& context, UseKeeper& uses)
      : context_(context),
        uses_(uses),
        compactor_(context),
        deletions_(context),
        slice_(context.ports.executor),
        changed_(context.ports.executor) {}

  /// Until `stop`: one pass every `sweep_interval`.
  ports::Task<void> run();

  /// Ends `run`; returns when it has ended.
  ports::Task<void> stop();

  ports::Task<void> pass();

  /// Has all streams watched for expiry that came to be since the last time. Before anything is
  /// asked of the engine: a stop saves the uses of those that are watched.
  ports::Task<void> watch_streams();

 private:
  ports::Task<void> expire_due();
  bool may_expire(const stream::View& view, core::StreamId id) const;
  void doubt_clock();
  ports::Task<void> give_up_reservations();
  ports::Task<void> remove_orphans();
  ports::Task<void> advance_erasure();
  void settle_doubts();
  core::Index oldest_in_use(const stream::View& view) const;
  ports::Task<void> remove_doomed();
  ports::Task<std::vector<core::ObjectId>> remove_objects(std::vector<stream::DataObject> objects);
  ports::Task<bool> remove_object(std::string name);

  EngineContext& context_;
  UseKeeper& uses_;
  Compactor compactor_;
  DamageWatch damage_{context_};
  DeletionGuard deletions_;
  core::Time next_search_{0};         // For orphans.
  core::StreamId next_unwatched_{1};  // Streams from here on are not watched for expiry yet.
  core::ObjectId next_doomed_{};      // They go round: what cannot be removed holds up no other.
  core::WallMs doubted_ = 0;          // A jump of the clock that was logged.
  std::uint64_t searched_round_ = 0;  // The erasure round of the last search for orphans.
  std::uint64_t clock_jumps_ = 0;     // When the streams were last watched.
  core::Time next_failure_line_{0};
  core::Time next_removal_{0};
  bool is_running_ = false;
  bool is_stopping_ = false;
  Slice slice_;
  ports::Signal changed_;
};

}  // namespace drivers
