#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/adapters/files/file.h"
#include "base/ports/signal.h"
#include "base/ports/timers.h"
#include "containers/adapters/drives/drive_request.h"

namespace adapters {

/// The argument with which this program calls run_drive_worker() on its standard input.
inline constexpr const char* kDriveWorkerCommand = "drive-worker";

/// Runs requests one at a time in a child process, which starts on demand. A thread that hangs on a
/// drive keeps its whole process from exiting, with all its locks and sockets.
class DriveWorker {
 public:
  DriveWorker(const ports::asio::any_io_executor& executor, ports::Timers& timers);
  DriveWorker(const DriveWorker&) = delete;
  DriveWorker& operator=(const DriveWorker&) = delete;
  ~DriveWorker();

  /// unknown: the timeout has passed, or the worker has exited. After a timeout or a cancellation,
  /// a request that has started continues, and later requests wait for it.
  ports::Task<core::Result<DriveResponse>> call(DriveRequest request,
                                                std::optional<core::Time> timeout);

  /// Passes the file to the next process as its standard output, and then closes it here.
  void set_output(File output) { output_ = std::move(output); }

  /// Kills the process without waiting for it, and fails all current calls.
  void abandon();

  /// Frees the memory of a process that has had no request for a while.
  void stop_if_idle();

  bool is_busy() const;

  /// The last line that the process has printed.
  std::string progress() const;

 private:
  struct Process;
  using Outcome = std::optional<core::Result<DriveResponse>>;

  static ports::Task<void> exchange(std::shared_ptr<Process> process, std::string bytes,
                                    std::shared_ptr<Outcome> outcome);
  core::Result<void> start();

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  std::shared_ptr<Process> process_;
  core::Time used_at_{};
  File output_;
};

/// Waits for the signal, but not beyond the deadline. False: the deadline had passed already, or
/// the caller was cancelled.
ports::Task<bool> wait_for_signal(std::shared_ptr<ports::Signal> signal, ports::Timers& timers,
                                  std::optional<core::Time> deadline);

/// The problem of a path that hangs, with the remedy.
core::Error not_responding(const std::string& path);

/// Runs one request in a new worker, for a command without an event loop. `request.root` may be
/// relative.
core::Result<DriveResponse> call_drive_worker(DriveRequest request, core::Time timeout);

}  // namespace adapters
