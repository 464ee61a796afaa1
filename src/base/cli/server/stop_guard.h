#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

#include "base/core/time.h"

namespace app {

/// Hears SIGINT, SIGTERM and SIGHUP on a thread of its own, and sees to it that the process ends,
/// whatever hangs: the logic thread, a store, the disk, or the pipe that the log goes to.
///
///     before arm():  a signal ends the process at once; nothing has been served
///     first signal:  asks for a stop, which then has its time
///     second signal, or time over: ends the process at once; the next start recovers
///
/// SIGHUP says that the terminal is gone. Whoever ignored it before this process began, as nohup
/// does, is obeyed. It comes from the kernel, the shell and who ends the session alike, so it never
/// counts as the second signal, nor as the first of two.
///
/// Make it before all other threads: they must not take the signals.
class StopGuard {
 public:
  /// `consequence` is a literal that explains the effect of an immediate exit.
  explicit StopGuard(const char* consequence = "");
  StopGuard(const StopGuard&) = delete;
  StopGuard& operator=(const StopGuard&) = delete;
  ~StopGuard();

  /// From now on a signal calls `ask`, once, on the guard's thread, and a stop may take `at_most`.
  void arm(std::function<void(int signal)> ask, core::Time at_most);

  /// The stop that has just been asked for may take so long instead. Only from `ask`.
  void allow(core::Time at_most);

  /// What the stop is busy with, for the line that says what hung. A literal.
  void enter(const char* phase) { phase_ = phase; }

 private:
  void run();
  void hear(int signal);
  [[noreturn]] void end_at_once(const std::string& why, int status);

  const char* const consequence_;
  int signals_ = -1;
  int done_ = -1;
  std::atomic<const char*> phase_{"shutdown to begin"};

  std::mutex mutex_;
  std::function<void(int)> ask_;  // Guarded by mutex_, as is the next.
  core::Time at_most_{};

  bool is_stopping_ = false;  // These three are the thread's.
  bool is_told_to_ = false;   // By somebody, not by a terminal that went away.
  core::Time deadline_{};
  std::thread thread_;  // Last: uses all of the above.
};

}  // namespace app
