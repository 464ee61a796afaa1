#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/ports/signal.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_bulletin.h"
#include "containers/adapters/raft/raft_log.h"
#include "containers/adapters/raft/raft_runner.h"

namespace adapters {

/// What RaftLog is made of: the half that lives on the logic thread, between the member's thread
/// and the other nodes.
struct RaftLog::Parts {
  Parts(ports::asio::any_io_executor executor, ports::Peers& peers, ports::Timers& timers,
        RaftOptions options, std::unique_ptr<RaftRunner> runner);
  ~Parts();

  /// The member takes part, and hears the others, from now on.
  core::Result<void> start();

  /// Appends here, where the leader is.
  ports::Task<core::Result<core::Index>> propose(std::string batch, ports::LogSpace space);
  /// Asks the leader to.
  ports::Task<core::Result<core::Index>> forward(core::NodeId leader, std::string batch,
                                                 ports::LogSpace space);
  /// Waits until this node has the entry; false if it takes too long.
  ports::Task<bool> reach(core::Index index);

  ports::Task<core::Result<bool>> has_room();
  ports::Task<core::Result<void>> change(RaftMember::Change what, core::NodeId node,
                                         std::string address);

  /// Runs `begin(member, answer)` on the member's thread and waits for its answer.
  template <class T, class Begin>
  ports::Task<core::Result<T>> ask_member(Begin begin);

  /// Closed when this ends: what comes later from the other thread, or after a wait, stays outside.
  struct Door {
    Parts* parts = nullptr;
  };

  RaftWorld world();
  void publish(const RaftMember& member);
  void notice();
  void listen();
  ports::Task<core::Result<std::string>> answer_proposal(std::string question);
  ports::Task<core::Result<std::string>> answer_piece(core::NodeId from, std::string question);
  static ports::Task<void> send_snapshot(std::shared_ptr<Door> door, core::NodeId to,
                                         SnapshotHead head, std::string bytes,
                                         std::function<void(bool)> done);
  static ports::Task<bool> send_pieces(std::shared_ptr<Door> door, core::NodeId to,
                                       SnapshotHead head, std::string bytes);

  ports::asio::any_io_executor executor;
  ports::Peers& peers;
  ports::Timers& timers;
  RaftOptions options;

  AppliedLog log;
  RaftBulletin bulletin;
  ports::Signal grown;
  std::function<void()> listener;
  ports::Standing told;  // What the listener knows.
  std::atomic<bool> is_telling{false};

  struct Incoming {
    SnapshotHead head;
    std::string bytes;
  };
  std::map<core::NodeId, Incoming> incoming;  // Snapshots that are not whole yet.

  std::shared_ptr<Door> door;
  std::unique_ptr<RaftRunner> runner;  // The last: it uses what is above.
};

}  // namespace adapters
