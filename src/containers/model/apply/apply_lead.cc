#include <algorithm>

#include "base/core/encoding/duration.h"
#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/generation.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/runs.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/events.h"
#include "containers/model/state/features.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// A node was just flagged: what it ran goes elsewhere.
void note_loss(State& state, core::NodeId id, std::uint64_t silent_ms, core::WallMs at_ms) {
  const NodeRow& node = state.nodes.at(id);
  const auto is_there = [&](const auto& entry) { return entry.second.node == id; };
  const auto had = std::count_if(state.instances.begin(), state.instances.end(), is_there);
  note_silence(state, {.node = id,
                       .name = node.name,
                       .flagged = node.flagged,
                       .flagged_ms = at_ms,
                       .silent_ms = silent_ms,
                       .withdrawn = static_cast<std::uint32_t>(had)});
}

/// Its node is silent and what it ran goes elsewhere: one more of those has a place.
void note_moved(State& state, core::NodeId from, core::WallMs at_ms) {
  FailoverRow* failover = open_failover(state, from);
  if (failover == nullptr || failover->placed == failover->withdrawn) return;
  failover->placed += 1;
  failover->last_placed_ms = at_ms;
}

/// Whether the node may get the instance, whatever else speaks against it. That its writers are
/// alone is decided here and nowhere else.
bool may_take(const State& state, const InstanceKey& key, const NodeRow& node, core::NodeId id) {
  if (!takes_work(node) || !find_missing_drive(state, key, node).empty()) return false;
  if (!pins_against(state, key, id).empty() || !find_hold(state, key).empty()) return false;
  if (!find_full_network(state, key).empty()) return false;
  const std::vector<Claim> claims = claims_of(state, key, node.facts.drives);
  if (!may_write(node, claims) || find_contested_drive(state, claims) != nullptr) return false;
  return !find_blocker(state, key, id, claims);
}

}  // namespace

Outcome apply_one(State& state, const TakeLead& command) {
  if (command.term == state.lead.term && command.life == state.lead.life) {
    return {.verdict = Verdict::redundant, .value = core::raw(state.lead.index)};
  }
  if (command.term <= state.lead.term) return {.verdict = Verdict::changed_since};

  state.lead = {next(state.applied), command.life, command.term};
  return {.verdict = Verdict::applied, .value = core::raw(state.lead.index)};
}

Outcome apply_one(State& state, const SetReachable& command) {
  const auto found = state.nodes.find(command.node);
  if (found == state.nodes.end()) return {.verdict = Verdict::not_found};
  NodeRow& node = found->second;
  if (node.flagged != command.seen) return {.verdict = Verdict::changed_since};
  if (node.is_reachable == command.reachable) return {.verdict = Verdict::redundant};

  node.is_reachable = command.reachable;
  state.network.stopping.erase(command.node);
  node.flagged = next(state.applied);
  if (command.reachable) {
    if (FailoverRow* failover = open_failover(state, command.node)) {
      failover->back_ms = command.at_ms;
    }
    note(state, command.at_ms, "node-reachable", node.name);
    return {};
  }
  note_loss(state, command.node, command.silent_ms, command.at_ms);
  note(state, command.at_ms, "node-unreachable", node.name,
       core::rounded_duration_text(command.silent_ms));
  return {};
}

Outcome apply_one(State& state, const StopNode& command) {
  NodeRow& node = state.nodes.at(command.life.node);
  if (!node.is_reachable) return {.verdict = Verdict::redundant};

  node.is_reachable = false;
  node.flagged = next(state.applied);
  if (state.cluster.supports(feature::kClusterNetwork)) {
    state.network.stopping.emplace(command.life.node, node.flagged);
  }
  note_loss(state, command.life.node, 0, command.at_ms);
  note(state, command.at_ms, "node-stopping", node.name);
  return {};
}

Outcome apply_one(State& state, const PlaceInstance& command) {
  const auto found = state.instances.find(command.instance);
  const auto node = state.nodes.find(command.node);
  if (found == state.instances.end() || node == state.nodes.end()) {
    return {.verdict = Verdict::not_found};
  }
  const auto& [key, row] = *found;
  const ServiceSpec& spec = *find_spec(state, key);
  if (spec.is_global && key.slot != core::raw(command.node)) return {.verdict = Verdict::invalid};
  const bool waits = row.epoch == command.epoch && row.node == core::NodeId{} && !is_completed(row);
  if (!waits || !may_take(state, key, node->second, command.node)) {
    return {.verdict = Verdict::changed_since};
  }

  for (const DataPin& pin : data_pins(state, key)) {
    if (pin.node == command.node) continue;
    note(state, command.at_ms, "volume-left-behind", text_of(key), node->second.name,
         pin.volume.name + ", which stays on node " + pin.volume.node);
  }
  const core::NodeId from = row.last;
  place(state, key, found->second, command.node);
  if (state.cluster.supports(feature::kOperations)) found->second.placed_ms = command.at_ms;
  note_moved(state, from, command.at_ms);
  note(state, command.at_ms, "instance-placed", text_of(key), node->second.name);
  return {.verdict = Verdict::applied, .value = row.epoch};
}

Outcome apply_one(State& state, const ReclaimDrive& command) {
  if (command.drive.empty()) return {.verdict = Verdict::invalid};
  const bool is_contested = state.cluster.generation != 1;
  if (!is_contested || !state.reclaimed.try_emplace(command.drive, next(state.applied)).second) {
    return {.verdict = Verdict::redundant};
  }
  note(state, command.at_ms, "drive-reclaimed", command.drive,
       core::rounded_duration_text(command.waited_ms));
  return {};
}

Outcome apply_one(State& state, const WithdrawInstance& command) {
  const auto found = state.instances.find(command.instance);
  if (found == state.instances.end()) return {.verdict = Verdict::not_found};
  InstanceRow& row = found->second;
  if (row.epoch != command.epoch) return {.verdict = Verdict::changed_since};
  const InstanceKey& key = found->first;
  const bool runs_again =
      command.runs_again && is_completed(row) && !find_spec(state, key)->runs_once;
  if (row.node == core::NodeId{} && !runs_again) return {.verdict = Verdict::redundant};

  const bool may_serve =
      command.keeps_serving && starts_first(state, key, row, *find_spec(state, key),
                                            pace_of(state.stacks.at(key.stack), key.service));
  if (command.keeps_serving && !may_serve) return {.verdict = Verdict::changed_since};

  withdraw(state, key, row, may_serve ? Exit::when_replaced : Exit::after_balancing);
  if (runs_again) row.completed = {};
  return {};
}

}  // namespace container
