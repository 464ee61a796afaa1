#include "containers/model/apply/generation.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "containers/model/apply/apply.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

// People read both numbers: generation 2000003 is the second emergency, on node 3.
constexpr std::uint64_t kMostNodes = 1'000'000;
constexpr std::uint64_t kMostEntries = 1'000'000'000;

}  // namespace

std::uint64_t next_generation(std::uint64_t current, core::NodeId node) {
  return (current / kMostNodes + 1) * kMostNodes + core::raw(node) % kMostNodes;
}

core::Index first_entry(std::uint64_t generation) {
  return core::Index{generation == 1 ? 1 : generation * kMostEntries};
}

State begin_generation(State state, const Emergency& emergency) {
  CHECK(state.nodes.contains(emergency.survivor));
  const std::uint64_t generation = next_generation(state.cluster.generation, emergency.survivor);
  const std::uint64_t before = state.cluster.generation;
  state.cluster.generation = generation;
  state.applied = core::Index{core::raw(first_entry(generation)) - 1};  // That of the entry before.
  state.lead = {};                                                      // Terms begin anew.
  state.reclaimed.clear();
  state.network.stopping.clear();
  state.rotation = {};  // Those who had its keys may be gone.
  for (auto& [id, node] : state.nodes) {
    const bool is_survivor = id == emergency.survivor;
    const bool follows = node.role == NodeRole::learner && emergency.learners_follow;
    if (is_survivor || follows) node.generation = generation;
    node.role = is_survivor ? NodeRole::voter : NodeRole::learner;
    // Nobody gets or loses work before it has started in this generation and told what it has.
    node.facts.has_engine = false;
    node.facts.drives.clear();
    // Until then it gets no tunnel either, because its routes can be those of discarded entries.
    if (!is_survivor) node.facts.network.public_key.clear();
  }
  NodeRow& survivor = state.nodes.at(emergency.survivor);
  survivor.is_reachable = true;
  survivor.flagged = next(state.applied);
  note_survival(state, before, emergency.at_ms);
  note(state, emergency.at_ms, "generation-begun", survivor.name);
  state.applied = next(state.applied);
  return state;
}

State begin_empty(const FoundCluster& founding, core::NodeId self, core::NodeId newest,
                  std::uint64_t generation) {
  State state;
  CHECK(apply(state, founding).verdict == cmdlog::Verdict::applied);
  auto founder = state.nodes.extract(core::NodeId{1});
  founder.key() = self;
  founder.mapped().generation = generation;
  state.nodes.insert(std::move(founder));
  state.last_node = static_cast<std::uint32_t>(std::max(self, newest));
  state.cluster.generation = generation;
  return state;
}

const std::string* find_contested_drive(const State& state, const std::vector<Claim>& claims) {
  if (state.cluster.generation == 1) return nullptr;
  for (const Claim& claim : claims) {
    if (!state.reclaimed.contains(claim.drive)) return &claim.drive;
  }
  return nullptr;
}

}  // namespace container
