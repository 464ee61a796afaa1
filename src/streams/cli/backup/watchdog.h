#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/core/time.h"
#include "streams/ports/object_store.h"

namespace app {

/// Ends the process with status 1 if a command makes no progress. It has its own thread, because a
/// call to a hung disk or database cannot be cancelled.
class Watchdog {
 public:
  /// A `timeout` of 0 never expires.
  Watchdog(std::string command, core::Time timeout);
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;
  ~Watchdog() { stop(); }

  /// For a command whose `timeout` limits the whole run, so that 0 allows one request.
  static Watchdog for_whole_run(std::string command, core::Time timeout) {
    return {std::move(command), timeout + core::Time(1)};
  }

  /// Restarts the timeout, which begins after an intended wait of `delay`.
  void note_progress(core::Time delay = {});
  /// Returns a store whose successful requests count as progress.
  std::unique_ptr<ports::ObjectStore> watch(std::unique_ptr<ports::ObjectStore> store);

  /// Before it ends the process, the watchdog calls `release` on its thread, and waits a few
  /// seconds for stop().
  void before_exit(std::function<void()> release);
  /// Ends the process as the timeout would, with `reason` as the error.
  void abort(std::string reason);
  /// Cancels the timeout. Does not return after an abort or a timeout.
  void stop();

 private:
  void run();

  const std::string command_;
  const core::Time timeout_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::chrono::steady_clock::time_point progress_at_ = std::chrono::steady_clock::now();
  std::function<void()> release_;
  std::string reason_;
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace app
