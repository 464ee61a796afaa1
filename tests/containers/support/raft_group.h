#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/raft/raft_log.h"
#include "sim/containers/peers.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"

namespace tests {

/// The members of one raft group in this process, on real files and real time, with a network
/// between them that can be cut. Member 1 begins alone.
class RaftGroup {
 public:
  using Change = std::function<void(adapters::RaftOptions&)>;

  /// `change` may set what it likes in each member's options. With a `root` it goes on with what an
  /// earlier group left there, if any.
  explicit RaftGroup(
      Change change = [](adapters::RaftOptions&) {}, std::string root = "");

  RealPlace& place() { return place_; }
  sim::PeerNet& net() { return net_; }
  adapters::RaftOptions options(int member) const;
  adapters::RaftLog& at(int member) { return *members_.at(member).log; }
  bool runs(int member) const { return members_.contains(member); }

  /// Takes part with what is in its directory; makes that of one that has never been there.
  void start(int member);
  void stop(int member) { members_.erase(member); }

  /// Takes in a member that has no vote.
  void join(int member);

  /// Members 2 to `count` join and get a vote.
  void grow(int count);

  /// Until the member knows a leader and has what that one has.
  void catch_up(int member);

  /// Gives a member a vote as soon as it has caught up.
  void give_vote(int member);

  /// Who leads, once somebody does who knows what is committed. `but`: somebody else.
  int leader(int but = 0);

  /// Appends one entry, at whatever member takes it, until it is there for certain.
  void append(const std::string& payload);
  core::Result<core::Index> append_at(int member, const std::string& payload);

  /// What a member has, once it has as much as the leader.
  std::vector<std::string> log_of(int member);

  /// Runs until `fact()`; false if it took too long.
  bool wait_for(const std::function<bool()>& fact);

  template <class T>
  T run(ports::Task<T> task) {
    return place_.run(std::move(task));
  }

 private:
  struct Running {
    std::unique_ptr<sim::SimPeers> peers;
    std::unique_ptr<adapters::RaftLog> log;
  };

  Change change_;
  Scratch scratch_;
  std::string root_;
  RealPlace place_;
  adapters::AsioTimers timers_;
  core::Random random_{1};
  sim::PeerNet net_{timers_, random_};
  std::map<int, Running> members_;
};

}  // namespace tests
