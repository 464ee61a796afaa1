#pragma once

#include <cstdint>
#include <optional>

#include "streams/engine/append/append_queue.h"
#include "streams/engine/upload/uploader.h"

namespace drivers {

/// Carries out this node's part of each erasure round: it uploads and deletes all WAL records from
/// before the round, applies the retention that is due, and reports that to the command log.
class WalEraser {
 public:
  WalEraser(EngineContext& context, AppendQueue& queue, Uploader& uploader)
      : context_(context), queue_(queue), uploader_(uploader), idle_(context.ports.executor) {}

  /// Runs until it is cancelled.
  ports::Task<void> run(const LocalNode& local);

  /// Returns when this no longer uses the WAL. The engine must be stopping.
  ports::Task<void> stop();

 private:
  struct Progress {
    std::uint64_t round = 0;
    bool has_ended_segment = false;
    int trims = 0;
    std::optional<std::uint64_t> trim_until{};  // The end of the WAL when the next trim began.
    bool has_logged_failure = false;
  };

  /// These return false if they have to continue later.
  ports::Task<core::Result<bool>> erase();
  ports::Task<core::Result<bool>> trim_all();
  ports::Task<core::Result<void>> remove_leftovers();

  EngineContext& context_;
  AppendQueue& queue_;
  Uploader& uploader_;
  Progress progress_;
  bool is_erasing_ = false;
  ports::Signal idle_;
};

}  // namespace drivers
