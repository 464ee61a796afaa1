#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/quorum/beat.h"

namespace container {

/// That a majority of voters stood behind a leader, at a moment of this node's own clock.
struct Quorum {
  core::Time as_of{};
  core::Index committed{};  // All that was committed by then, at least (rule Q01).
  bool operator==(const Quorum&) const = default;
};

/// What a leader knows of who hears it, in one term (rules Q02 to Q04, Q26).
class LeaderEvidence {
 public:
  LeaderEvidence(core::NodeId self, std::uint64_t term) : self_(self), term_(term) {}

  /// A round of beats leaves now; returns their number.
  std::uint64_t begin_beat(core::Time now);

  /// An answer of another term, or to a beat that is long forgotten, says nothing. The counter of a
  /// node that is `flagged` is not taken, and so not echoed: what the log calls unreachable is to
  /// fence itself, whatever of it still answers.
  void on_answer(core::NodeId from, const BeatAnswer& answer, core::Time now, bool is_flagged);

  /// When the newest beats left that a majority of `voters` has answered; none: they have not yet.
  std::optional<core::Time> majority(const std::set<core::NodeId>& voters) const;

  /// The newest counter of that node; 0: none came.
  std::uint64_t echo(core::NodeId node) const;

  /// When the newest counter of each node came: nothing can have given it newer evidence. E of rule
  /// Q26; who is not in it has not been heard of since `began`.
  std::map<core::NodeId, core::Time> contacts() const;
  /// When its first beats left. A leader may begin anew in the middle of a term, and knows nothing
  /// of what it echoed before.
  core::Time began() const { return began_; }

  std::uint64_t term() const { return term_; }

 private:
  struct Heard {
    core::Time answered_beat{};  // When the newest beat left that it answered.
    bool has_answered = false;
    std::uint64_t counter = 0;
    core::Time counter_came{};
  };

  const core::NodeId self_;
  const std::uint64_t term_;
  core::Time began_{};
  std::uint64_t last_number_ = 0;
  std::deque<std::pair<std::uint64_t, core::Time>> beats_;  // Number, and when it left.
  std::map<core::NodeId, Heard> heard_;
};

/// What a node that follows knows: only a whole round trip counts (rule Q02).
class FollowerEvidence {
 public:
  /// `first`: drawn at random, so that no counter of an earlier process is taken for one of this.
  explicit FollowerEvidence(std::uint64_t first) : next_(first | 1) {}

  /// The counter of an answer that leaves now.
  std::uint64_t begin_answer(core::Time now);

  /// What a beat of the leader that this node follows proves; none: nothing.
  std::optional<Quorum> on_beat(const Beat& beat) const;

 private:
  std::uint64_t next_;
  std::deque<std::pair<std::uint64_t, core::Time>> sent_;
};

}  // namespace container
