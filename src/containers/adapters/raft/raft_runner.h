#pragma once

#include <functional>

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "base/ports/task.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_member.h"

namespace adapters {

/// Where a member of a raft group runs, and what it stores on: a thread and a directory
/// (RaftThread), or the simulator's. All else of RaftLog is the same in both (rule Q16).
///
/// Its end is the member's: whoever waits for that is answered.
class RaftRunner {
 public:
  using Job = std::function<void(RaftMember&)>;
  using Listener = std::function<void(const RaftMember&)>;

  RaftRunner() = default;
  RaftRunner(const RaftRunner&) = delete;
  RaftRunner& operator=(const RaftRunner&) = delete;
  virtual ~RaftRunner() = default;

  /// Reads what is stored into `log`, which must outlive this, and blocks until the member takes
  /// part, or cannot. Once, before all else. `world` lacks what concerns the disk; it and `changed`
  /// (after each event) are called on the member's thread.
  virtual core::Result<void> start(AppliedLog& log, RaftWorld world, Listener changed) = 0;

  /// Runs `job` on the member's thread, after those before it. From any thread.
  virtual void post(Job job) = 0;

  /// Whether the disk has room for more than what frees space. On the member's thread.
  virtual bool has_room() = 0;

  /// Makes `snapshot` durable and gives it to the log, unless that has a newer one.
  virtual ports::Task<core::Result<void>> store(ports::LogSnapshot snapshot) = 0;
};

}  // namespace adapters
