#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

// Whether a cluster has lost its majority for good, and what comes of ending that by force
// (`clouduler emergency`, decision 32).

/// What came of asking a voter whether it is there.
struct Witness {
  core::NodeId node{};
  bool answers = false;
  core::Index applied{};  // How far it has the log, if it answers and says so.
  std::string problem;    // Why it does not answer.
  bool operator==(const Witness&) const = default;
};

/// All voters but `self`, which go first in whom to ask.
std::vector<core::NodeId> other_voters(const State& state, core::NodeId self);

/// conflict: a majority of the voters is there, so that the cluster can decide by itself.
/// not_found: the state does not know `self`.
core::Result<void> check_emergency(const State& state, core::NodeId self,
                                   const std::vector<Witness>& witnesses);

/// For a node that has nothing of the log. conflict: one of these has some.
core::Result<void> check_loss(const std::vector<Witness>& witnesses);

/// The same as describe_emergency() for such a node. `state` is what begin_empty() made.
std::string describe_loss(const State& state, core::NodeId self,
                          const std::vector<Witness>& witnesses);

/// Some lines for the operator, who has to agree: who is there, what is kept, and what happens to
/// everybody else. `can_sign`: this node has the key of the cluster's authority.
std::string describe_emergency(const State& state, core::NodeId self,
                               const std::vector<Witness>& witnesses, bool can_sign);

}  // namespace container
