#pragma once

#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/adapters/raft/raft_disk.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/adapters/raft/raft_runner.h"

namespace adapters {

/// A member of a raft group with its directory, on a thread and a libuv loop of its own.
class RaftThread final : public RaftRunner {
 public:
  RaftThread(const RaftOptions& options, DirectoryLock lock);
  /// Jobs that were posted before run first.
  ~RaftThread() override;

  core::Result<void> start(AppliedLog& log, RaftWorld world, Listener changed) override;
  void post(Job job) override;
  bool has_room() override { return reserve_.is_whole(); }
  ports::Task<core::Result<void>> store(ports::LogSnapshot snapshot) override;

 private:
  RaftWorld with_directory(RaftWorld world);
  void run_jobs();

  const RaftOptions options_;
  const DirectoryLock lock_;
  DiskReserve reserve_;
  AppliedLog* log_ = nullptr;
  WorkerPool files_{1};

  uv_loop_t loop_{};
  uv_async_t wake_{};
  std::optional<RaftDisk> disk_;
  std::optional<RaftMember> member_;

  std::mutex mutex_;  // Of `jobs_`.
  std::vector<Job> jobs_;
  std::thread thread_;
};

}  // namespace adapters
