#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/random.h"
#include "containers/adapters/raft/raft_member.h"
#include "sim/containers/memory_disk.h"

namespace tests {

/// A raft group in virtual time, with the library that ships: members that crash, disks that are
/// slow or fail, messages that are late, lost or doubled. The same seed gives the same run.
///
/// Watches all the while that members agree on every entry, and that what was acknowledged stays.
class RaftSim {
 public:
  /// `voters` begin as members 1, 2, ...; others, up to `members`, wait to be added.
  RaftSim(std::uint64_t seed, int voters, int members);
  ~RaftSim();

  core::Random& random() { return random_; }
  std::uint64_t now_ms() const { return now_ms_; }

  void run_for(std::uint64_t ms);
  /// False if it takes longer than `limit_ms`.
  bool run_until(const std::function<bool()>& fact, std::uint64_t limit_ms = 60'000);

  bool runs(int member) const { return node(member).member != nullptr; }
  void start(int member);
  /// Without warning; some of what its disk was told may be written.
  void crash(int member) { crash(member, random_.below(4)); }
  /// The same, with so many of the writes that its disk was told.
  void crash(int member, std::size_t written);
  sim::MemoryDisk& disk(int member) { return *node(member).disk; }
  /// Its writes take that long.
  void set_disk_ms(int member, std::uint64_t ms) { node(member).disk_ms = ms; }
  /// Its disk writes nothing until `wake_disk`; then all that waits, at once.
  void stall_disk(int member) { node(member).is_disk_stalled = true; }
  void wake_disk(int member);

  /// What leaves one member for another is held, in order, until it is let go.
  void hold(int from, int to) { links_[{from, to}].is_held = true; }
  void let_go(int from, int to);
  /// What leaves, and what is under way, is lost.
  void cut(int one, int other, bool is_cut);
  void isolate(int member, bool is_isolated);
  /// Gives `to` a message at once, which `from` has not sent.
  void deliver(int from, int to, const adapters::RaftMessage& message);
  std::uint64_t lost_percent = 0;
  std::uint64_t doubled_percent = 0;
  std::uint64_t doubled_after_ms = 0;  // At most; what leaves later overtakes such a copy.

  ports::Standing standing(int member) const { return node(member).member->standing(); }
  /// Who leads in the newest term of all that run; 0: nobody.
  int leader() const;
  /// Runs until somebody leads and all is quiet. Returns who.
  int elect();
  /// Proposes something that is not like anything else, and notes whether it was acknowledged.
  void propose(int member, std::size_t bytes = 0);
  void change(int member, adapters::RaftMember::Change what, int about);

  std::uint64_t committed(int member) const { return core::raw(node(member).log->last()); }
  /// The most that any member had.
  std::uint64_t agreed() const { return agreed_.size(); }
  int acknowledged() const { return acknowledged_; }
  /// How many changes of members were answered with success.
  int changed() const { return changed_; }
  const std::vector<std::string>& deaths() const { return deaths_; }

  /// How all stand, for people.
  std::string describe() const;

  /// What has gone wrong, the first thing; empty: nothing.
  const std::string& breach() const { return breach_; }

 private:
  struct Node {
    std::unique_ptr<sim::MemoryDisk> disk;
    std::unique_ptr<adapters::AppliedLog> log;
    std::unique_ptr<adapters::RaftMember> member;
    std::uint64_t life = 0;
    std::uint64_t checked = 0;  // Entries compared with the others'.
    std::uint64_t disk_ms = 1;
    bool is_disk_due = false;
    bool is_disk_stalled = false;
    bool is_dead = false;  // Has to end.
  };
  struct Link {
    bool is_held = false;
    bool is_cut = false;
    std::uint64_t last_due = 0;
    std::vector<std::function<void()>> held;
  };

  Node& node(int member) { return nodes_.at(static_cast<std::size_t>(member - 1)); }
  const Node& node(int member) const { return nodes_.at(static_cast<std::size_t>(member - 1)); }
  void at(std::uint64_t ms, std::function<void()> event);
  adapters::RaftWorld world_of(int member);
  void write_later(int member);
  void tick_later(int member);
  void send(int from, int to, std::function<void(adapters::RaftMember&)> arrive);
  void check(int member);

  core::Random random_;
  std::uint64_t now_ms_ = 1;
  std::multimap<std::uint64_t, std::function<void()>> events_;
  std::vector<Node> nodes_;
  std::map<std::pair<int, int>, Link> links_;

  std::vector<std::string> agreed_;  // The log, as the first member that had an entry said.
  int proposed_ = 0;
  int acknowledged_ = 0;
  int changed_ = 0;
  std::vector<std::string> deaths_;
  std::string breach_;
};

}  // namespace tests
