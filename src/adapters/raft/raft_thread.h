#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/raft/raft_directory.h"
#include "adapters/raft/raft_disk.h"
#include "adapters/raft/raft_member.h"
#include "adapters/raft/raft_options.h"
#include "ports/consensus.h"

namespace adapters {

/// A member of a raft group with its disk, on a thread and a libuv loop of its own.
class RaftThread {
 public:
  using Job = std::function<void(RaftMember&)>;

  /// `world` lacks what concerns the disk; `changed`: the standing is another, or `log` has grown.
  /// Both are called on the thread.
  RaftThread(const RaftOptions& options, AppliedLog& log, RaftWorld world,
             std::function<void()> changed);
  RaftThread(const RaftThread&) = delete;
  RaftThread& operator=(const RaftThread&) = delete;
  /// Ends the member. Jobs that were posted before run before that; all answers are given.
  ~RaftThread();

  /// Blocks until the member takes part, or cannot.
  core::Result<void> start();

  /// From any thread.
  void post(Job job);

  /// Whether the disk has room for more than what frees space. On the thread.
  bool has_room() { return reserve_.is_whole(); }

  // From any thread, as of the last event.
  ports::Standing standing() const;
  std::vector<ports::Consensus::Progress> progress() const;
  /// On CLOCK_BOOTTIME.
  core::Time alive_at() const { return core::Time(alive_at_.load()); }

 private:
  void run_jobs();
  void publish();

  RaftOptions options_;
  const AppliedLog& log_;
  core::Index told_last_{};  // Of the log, when `changed_` was called.
  LogChange change_;
  DiskReserve reserve_;
  std::function<void()> changed_;

  uv_loop_t loop_{};
  uv_async_t wake_{};
  std::optional<RaftDisk> disk_;
  std::optional<RaftMember> member_;

  mutable std::mutex mutex_;  // Of what follows.
  std::vector<Job> jobs_;
  ports::Standing standing_;
  std::vector<ports::Consensus::Progress> progress_;

  std::atomic<core::Time::rep> alive_at_{0};
  std::thread thread_;
};

}  // namespace adapters
