#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

/// A member of the group that keeps a log by majority, as that group knows it.
struct Member {
  core::NodeId node{};
  std::string address;
  bool is_voter = false;
  bool operator==(const Member&) const = default;
};

/// How this node stands in the group, at one moment.
struct Standing {
  std::uint64_t term = 0;
  std::optional<core::NodeId> leader;  // That it follows, or itself. None: it knows of none.
  bool is_leader = false;
  /// A leader has an entry of its own term in the log, so that it knows all that was committed
  /// before (rules Q01, Q46).
  bool is_settled = false;
  std::vector<Member> members;  // By number. As of the newest configuration that it has.
  core::Index committed{};      // In the command log's own count.
  /// When the thread that keeps the log last did anything: one that hangs speaks for nobody.
  core::Time alive_at{};
  bool operator==(const Standing&) const = default;
};

/// What a log kept by majority tells besides its entries, and how its group is changed. Implemented
/// together with CommandLog by containers/adapters/raft and by its simulated twin.
class Consensus {
 public:
  Consensus() = default;
  Consensus(const Consensus&) = delete;
  Consensus& operator=(const Consensus&) = delete;
  virtual ~Consensus() = default;

  virtual Standing standing() const = 0;

  /// Called on the logic thread when the leader, the term or the members have changed.
  virtual void on_change(std::function<void()> listener) = 0;

  /// The leader's only, one at a time (conflict otherwise): takes in a member that has no vote yet,
  /// gives or takes its vote, lets it go. Each says so if it is so already.
  ///
  /// unavailable: not the leader, nothing happened. unknown: look at `standing` later.
  /// conflict: another change is under way, or it has not caught up with the log yet.
  virtual Task<core::Result<void>> add(core::NodeId node, std::string address) = 0;
  virtual Task<core::Result<void>> set_vote(core::NodeId node, bool votes) = 0;
  virtual Task<core::Result<void>> remove(core::NodeId node) = 0;

  /// Whether this member's disk has room for more than the log's reserve.
  virtual Task<core::Result<bool>> has_room() = 0;

  /// Makes a leader step down, so that the other voters campaign first. Any other member ignores
  /// it.
  virtual void resign() = 0;

  /// How far the log of each other member is known to reach, of the leader's; empty otherwise.
  /// For judging who has caught up before it gets a vote (rule Q47).
  struct Progress {
    core::NodeId node{};
    std::uint64_t behind = 0;  // Entries that it lacks.
  };
  virtual std::vector<Progress> progress() const = 0;
};

}  // namespace ports
