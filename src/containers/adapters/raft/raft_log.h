#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/command_log.h"
#include "base/ports/timers.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/ports/consensus.h"
#include "containers/ports/peers.h"

namespace adapters {

class RaftRunner;

/// The command log of a cluster whose nodes keep it themselves, by majority:
/// docs/internals/raft.md.
///
/// Works on every member: what is appended at a follower goes to the leader. `read` gives what is
/// committed, as far as this member knows. Snapshots and truncation are each member's own affair.
///
/// Called on `executor`, which must outlive it, as `peers` and `timers` must. Whoever waits for one
/// of its calls ends before it does.
class RaftLog final : public ports::CommandLog, public ports::Consensus {
 public:
  /// Makes the directory of a new group with this member alone, which votes. Once in a cluster's
  /// life; whole or not at all. conflict: there is one already. Blocks.
  static core::Result<void> bootstrap(const RaftOptions& options, const std::string& address);

  /// Makes the directory of a member that the group takes in with `add`. As above. Never for a node
  /// that has been a member: one that forgot what it promised must not vote again (rule Q31).
  static core::Result<void> prepare_to_join(const RaftOptions& options);

  /// Takes part in the group from now on. Blocks until what is stored is read.
  ///
  /// not_found: there is no such directory. conflict: it is another cluster's or node's, or another
  /// process has it. corrupt: it is damaged; with which file and why.
  static core::Result<std::unique_ptr<RaftLog>> open(ports::asio::any_io_executor executor,
                                                     ports::Peers& peers, ports::Timers& timers,
                                                     RaftOptions options);

  /// The same wherever `runner` has the member run and store.
  static core::Result<std::unique_ptr<RaftLog>> open(ports::asio::any_io_executor executor,
                                                     ports::Peers& peers, ports::Timers& timers,
                                                     RaftOptions options,
                                                     std::unique_ptr<RaftRunner> runner);
  ~RaftLog() override;

  // ports::CommandLog. `limit`: too much waits for the leader already.
  ports::Task<core::Result<core::Index>> append(std::vector<std::string> batch,
                                                ports::LogSpace space) override;
  ports::Task<core::Result<std::vector<ports::LogEntry>>> read(core::Index after,
                                                               std::size_t limit) override;
  ports::Task<core::Result<void>> wait(core::Index after) override;
  ports::Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override;
  ports::Task<core::Result<void>> store_snapshot(ports::LogSnapshot snapshot) override;
  ports::Task<core::Result<void>> truncate(core::Index upto) override;

  // ports::Consensus
  ports::Standing standing() const override;
  void on_change(std::function<void()> listener) override;
  ports::Task<core::Result<void>> add(core::NodeId node, std::string address) override;
  ports::Task<core::Result<void>> set_vote(core::NodeId node, bool votes) override;
  ports::Task<core::Result<void>> remove(core::NodeId node) override;
  ports::Task<core::Result<bool>> has_room() override;
  void resign() override;
  std::vector<Progress> progress() const override;

 private:
  struct Parts;
  explicit RaftLog(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace adapters
