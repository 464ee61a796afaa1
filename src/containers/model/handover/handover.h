#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// What a leader knows of when it last heard of whom, on its own clock.
struct Contacts {
  core::Time began{};  // When it took the lead. Who was not heard of since counts from here.
  /// When a counter of the node last came, on any connection (rule Q26). Nodes that were removed
  /// stay in it as long as State::removed has them.
  std::map<core::NodeId, core::Time> heard;
  /// Nodes whose last answer told of a stop that was not confirmed (rule Q27).
  std::set<core::NodeId> unsure;

  /// Rule Q26: no evidence of a quorum that is newer than this can have reached the node.
  core::Time last_heard(core::NodeId node) const;
};

/// A leaving run that holds somebody up.
struct HandoverWait {
  core::Time
      safe_in{};  // At the latest, if its node stays silent. 0: only somebody's word ends it.
  std::string why;
  bool operator==(const HandoverWait&) const = default;
};

struct HandoverPlan {
  std::vector<Command> commands;  // GiveUpRun, BeginFence and ReleaseFencedClaims.
  std::map<Run, HandoverWait> waits;
  bool operator==(const HandoverPlan&) const = default;
};

/// What instances that wait for a node would write to, wherever they go.
std::set<Writer> wanted_claims(const State& state);

/// Whom the leader need not wait for any more, and for whom it does how long. Only runs that claim
/// what a waiting instance wants are looked at, and those of nodes that were removed. `at_ms` is
/// only written into the commands.
HandoverPlan plan_handover(const State& state, const Contacts& contacts, core::Time now,
                           core::WallMs at_ms);

}  // namespace container
