#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/placement/claim.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// A cluster that has lost the majority of its voters for good goes on from what one node has
// (`clouduler emergency`, decision 32). What comes after that is a new generation. Nobody of an
// earlier one is listened to: it may have gone on elsewhere, and decided other things.

/// The generation that `node` begins after `current`. No two nodes ever begin the same one, so that
/// two operators in two places make two clusters that know each other apart, and the later one
/// wins. The first, 1, is that of node 1.
std::uint64_t next_generation(std::uint64_t current, core::NodeId node);

/// The entry that begins a generation, whose log has none before it. It lies beyond all those of
/// earlier generations, which others may have and this one's node does not: what they call an epoch
/// or a version means nothing else here.
core::Index first_entry(std::uint64_t generation);

/// What an emergency makes of the state that `survivor` has.
struct Emergency {
  core::NodeId survivor{};
  /// Learners get certificates of the new generation by asking for them. Otherwise they have to
  /// join again, as voters always have to.
  bool learners_follow = true;
  core::WallMs at_ms = 0;
};

/// The state as of first_entry() of the next generation. `survivor` must be one of its nodes.
State begin_generation(State state, const Emergency& emergency);

/// What begin_generation() goes on from if no node has its part of the log any more: the cluster as
/// `self` would have founded it in `generation`, with nothing in it. Nobody who joins gets a number
/// up to `newest`.
State begin_empty(const FoundCluster& founding, core::NodeId self, core::NodeId newest,
                  std::uint64_t generation);

/// Whether the node is of an earlier generation, and has to join again.
inline bool is_left_behind(const State& state, const NodeRow& node) {
  return node.generation != state.cluster.generation;
}

/// The first of these drives to which somebody of an earlier generation may still write; null:
/// there is none.
const std::string* find_contested_drive(const State& state, const std::vector<Claim>& claims);

}  // namespace container
