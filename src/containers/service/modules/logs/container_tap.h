#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/ports/signal.h"
#include "containers/service/modules/logs/log_messages.h"
#include "containers/service/modules/module.h"
#include "containers/service/runtime/exit_logs.h"

namespace drivers {

/// The sources of one node's logs. They outlive all sessions.
struct LogSources {
  const ModuleContext& context;
  const ExitLogs& exit_logs;
};

/// Copies one container's log into a small queue for one reader. While the queue is full it reads
/// nothing, so the backlog of a slow reader stays in Docker's log file. If the container is
/// removed, the remaining lines come from ExitLogs.
class ContainerTap {
 public:
  struct Start {
    std::string container_id;
    std::string instance;
    LogQuery query;
    container::LogCursor cursor;  // If it is set, it replaces `query.tail`.
  };

  /// Notifies `changed` when the tap has new records or a new status.
  ContainerTap(LogSources sources, Start start, std::shared_ptr<ports::Signal> changed);

  /// Runs until the log ends or stop() is called.
  static ports::Task<void> run(std::shared_ptr<ContainerTap> tap);
  void stop();

  const container::MergeInput& input() const { return input_; }
  /// The queue must not be empty.
  container::LogRecord pop();
  /// The position after the last record that pop() returned.
  const container::LogCursor& cursor() const { return popped_; }
  bool is_drained() const { return has_ended_ && input_.queue.empty(); }
  /// Whether the tap is drained, but its container has been started again since its last read.
  bool has_missed(const container::Found& found) const {
    return is_drained() && found.reruns > reruns_;
  }

 private:
  using Outcome = ports::Task<core::Result<void>>;

  ports::Task<void> copy_all();
  ports::Task<void> wait_for_stop();
  Outcome catch_up();
  Outcome skip_to_end();
  Outcome copy_after_cursor(bool follows);
  ports::Task<core::Result<bool>> copy(ports::LogRange range, bool must_overlap);
  ports::Task<void> copy_saved();
  ports::Task<void> push(container::LogRecord record);
  void report(std::string text, std::int64_t time_ns);
  void set_caught_up(bool is_caught_up);
  /// Null if the container is gone.
  const container::Found* find_container() const;

  LogSources sources_;
  Start start_;
  std::shared_ptr<ports::Signal> changed_;
  ports::Signal has_space_;
  ports::Signal stopped_;
  container::MergeInput input_;
  container::LogCursor pushed_;
  container::LogCursor popped_;
  std::uint32_t reruns_ = 0;  // Found::reruns before the last read.
  bool has_ended_ = false;
  bool is_stopped_ = false;
};

}  // namespace drivers
