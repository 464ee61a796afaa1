#pragma once

#include <chrono>
#include <cstdint>

#include "base/core/time.h"

namespace container {

// Every time that a node's fence and the leader's patience hang on, in one table (rule Q05). What
// an operator sets is in FailoverSettings. docs/internals/container-fencing.md draws the line that
// they make:
//
//   node     counter leaves ... deadline = it + fence timeout ... look ... grace ... kill
//   leader       it arrives = E ...................................................... others may
//   write
//
// The leader's side has to be the longer one, whatever is late. It begins later (a counter arrives
// after it left, and what was not received is not echoed), and has `kRecent` and the drift to
// spare.

/// A quorum is one that was sure within this time: C09, C10.
constexpr core::Time kRecent = std::chrono::milliseconds(1500);

/// Between two beats of the leader. Evidence is up to three of them old, and an election has to fit
/// between that and the shortest fence timeout.
constexpr core::Time kBeatInterval = std::chrono::milliseconds(100);

/// How late a node may notice that its deadline has passed; also how often a leader looks at who is
/// silent. Whoever looks later than that does not conclude anything from the time in between (Q06).
constexpr core::Time kWatchInterval = std::chrono::milliseconds(250);

/// What a container may take beyond its grace until its guard has killed it. One that writes to a
/// replicated drive always has a guard.
constexpr core::Time kGuardKill = std::chrono::seconds(1);

/// A guard that died is replaced by the next request, which comes within two watch intervals and is
/// waited for so long (rule Q22).
constexpr core::Time kGuardPatience = std::chrono::seconds(1);

/// A guard that has not answered for so long is none: the daemon stops what needs one.
constexpr core::Time kGuardAway = std::chrono::seconds(2);

/// A container that runs for so long, and never where the guard looks, shows that the engine puts
/// its containers elsewhere. Longer than the engine takes to hear that one has ended.
constexpr core::Time kAstray = std::chrono::seconds(5);

/// Two clocks may differ by one part in so many.
constexpr std::int64_t kDriftPart = 1000;

/// A node whose reconcile loop has not ended a pass for so long is as good as silent (Q23). Longer
/// than the longest that a pass waits for a hung engine.
constexpr core::Time kStalePass = std::chrono::seconds(10);

/// How late a node may notice that a drive bears the mark of a later generation: it looks every two
/// seconds, and gives one that does not answer three.
constexpr core::Time kMarkSeen = std::chrono::seconds(10);

/// How long a run may go on after the leader last received a counter of its node, at most: rule
/// Q26. `fence_timeout` is the longest that the node may keep to, `grace` the run's.
constexpr core::Time longest_afterlife(core::Time fence_timeout, core::Time grace) {
  const core::Time most = kRecent + fence_timeout + kWatchInterval + grace + kGuardKill;
  return most + most / kDriftPart;
}

/// From when the leader counts for a node that it has not heard of: it began to lead at `began`,
/// and what an earlier leader echoed was no fresher than this.
constexpr core::Time first_contact(core::Time began) {
  return began + kRecent;
}

}  // namespace container
