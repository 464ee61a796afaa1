#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/core/time.h"
#include "containers/adapters/raft/kept_log.h"
#include "containers/adapters/raft/raft_log.h"
#include "sim/base/world.h"
#include "sim/containers/raft_judge.h"

namespace sim {

class MemoryDisk;

/// What a simulated machine has of raft: a directory that outlives its processes, and the thread
/// that a member runs on. The member is the one that ships, library and all (rule Q16).
///
/// Must outlive the logs that it opens.
class SimRaft {
 public:
  SimRaft(SimWorld& world, RaftJudge& judge, core::NodeId self);
  ~SimRaft();

  // Between two processes: the directory of a group, in place of the one that there is. At first
  // that is one of a member that the first generation has yet to take in.
  void bootstrap(const std::string& address);
  void prepare_to_join(std::uint64_t generation);
  void begin_group(std::uint64_t generation, const std::string& address,
                   ports::LogSnapshot snapshot);

  /// What an emergency finds in it.
  core::Result<adapters::KeptLog> read_kept_log() const;

  /// For one process. To destroy it is to kill the thread: some of what the disk was told may be
  /// written.
  core::Result<std::unique_ptr<adapters::RaftLog>> open(asio::any_io_executor executor,
                                                        ports::Peers& peers, ports::Timers& timers);

  /// The thread stands still, until it goes on or is killed.
  void set_paused(bool is_paused);
  /// The library's clock does not count the time that a machine sleeps.
  void leave_out(core::Time slept) { slept_ += slept; }
  void set_next_write_fails(bool fails);

  adapters::RaftOptions options;  // Of the next process.
  core::Time longest_write = std::chrono::milliseconds(2);

 private:
  class Runner;

  SimWorld& world_;
  RaftJudge& judge_;
  const core::NodeId thread_;  // A process of its own to the world.
  core::Time slept_{0};
  std::uint64_t generation_ = 1;
  std::unique_ptr<MemoryDisk> disk_;
  std::optional<ports::LogSnapshot> snapshot_;  // The command log's, beside the library's files.
  Runner* runner_ = nullptr;
};

}  // namespace sim
