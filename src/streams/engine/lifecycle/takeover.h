#pragma once

#include <memory>

#include "streams/engine/local_node.h"

namespace drivers {

/// When each part of a takeover ended, and what it had to do. Times are those of ports::Timers.
struct TakeoverReport {
  core::Life of;
  core::Time began{0};
  core::Time replayed{0};
  core::Time stored{0};
  core::Time released{0};
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  std::uint64_t streams = 0;
};

/// Recovers a fenced node for the cluster (S21 to S23): seals the write-ahead logs of all its
/// lives, oldest first, stores what is only there, and closes its streams so that they can be
/// placed.
///
/// Speaks for the node only as long as it is fenced: once it registers again the command log
/// refuses, and this ends with an error. May be ended and repeated at any point.
class Takeover {
 public:
  /// `ports.wals` is where that node's logs are.
  Takeover(const LocalNode& local, EnginePorts ports, core::Life of);
  ~Takeover();

  /// unavailable: the stores or the log are away, try again later. conflict, fenced: it is no
  /// longer this node's to do. corrupt: a log cannot be told apart from one that lost records; it
  /// holds up this node's streams until an operator decides (P04).
  ports::Task<core::Result<void>> run();

  /// After `run`, and after what others wait for: drops the logs that nobody needs any more. What
  /// stays is removed when the node starts again.
  ports::Task<void> remove_logs();

  /// After `run`: see Recovery.
  bool has_kept_to_slack() const { return has_kept_to_slack_; }

  /// Grows while `run` makes progress.
  std::uint64_t steps() const;

  EngineContext& context() { return *context_; }
  const TakeoverReport& report() const { return report_; }

 private:
  core::Result<void> nothing_is_lost() const;
  ports::Task<core::Result<void>> tell_recovered(std::vector<core::Life> lives);
  ports::Task<core::Result<void>> release();
  ports::Task<core::Result<void>> release(std::vector<stream::StreamRelease> streams);
  core::Time now() const;

  std::unique_ptr<EngineContext> context_;
  bool has_kept_to_slack_ = false;
  TakeoverReport report_;
  std::vector<core::Life> recovered_;
};

}  // namespace drivers
