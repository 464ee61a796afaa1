#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/duration.h"
#include "containers/model/apply/apply_areas.h"
#include "containers/model/placement/runs.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// What to say of a run that is not leaving: it ended before, unless its node still has it.
Outcome not_leaving(const State& state, const Run& run) {
  const auto row = state.instances.find(run.instance);
  const bool is_placed = row != state.instances.end() && row->second.epoch == run.epoch &&
                         row->second.node != core::NodeId{};
  return {.verdict = is_placed ? Verdict::changed_since : Verdict::redundant};
}

/// Rule Q27: only while the node is unreachable, and has been since exactly that entry.
bool is_flagged_by(const NodeRow* node, core::Index flagged) {
  return node != nullptr && !node->is_reachable && node->flagged == flagged;
}

}  // namespace

Outcome apply_one(State& state, const ConfirmStopped& command) {
  const auto leaving = state.leaving.find(command.run);
  if (leaving == state.leaving.end()) return not_leaving(state, command.run);
  const bool saw_it =
      leaving->second.node == command.life.node && leaving->second.withdrawn == command.withdrawn;
  if (!saw_it) return {.verdict = Verdict::changed_since};

  forget(state, leaving);
  return {};
}

Outcome apply_one(State& state, const GiveUpRun& command) {
  if (command.why >= GivenUp::by_hand)
    return {.verdict = Verdict::invalid};  // ConfirmDown is that.
  const auto leaving = state.leaving.find(command.run);
  if (leaving == state.leaving.end()) return not_leaving(state, command.run);
  const NodeRow* node = find_node(state, leaving->second.node);
  const bool may_be_prompt = state.settings.handover == Handover::prompt;
  if (!is_flagged_by(node, command.flagged) || (command.why == GivenUp::prompt && !may_be_prompt)) {
    return {.verdict = Verdict::changed_since};
  }

  // A run that may still be running keeps its addresses until its node confirms the stop.
  const bool keeps_addresses = command.why == GivenUp::prompt &&
                               !leaving->second.addresses.empty() &&
                               state.nodes.contains(leaving->second.node);
  if (keeps_addresses && leaving->second.claims.empty()) return {.verdict = Verdict::redundant};

  const std::string run = text_of(command.run.instance);
  note(state, command.at_ms, "run-given-up", run,
       command.why == GivenUp::prompt
           ? fmt::format("may still be running on node {}, but the cluster does not wait for it "
                         "because failover.handover is prompt",
                         node->name)
           : fmt::format("is considered stopped on node {}, which has been unresponsive for {}",
                         node->name, core::rounded_duration_text(command.waited_ms)));
  if (keeps_addresses) {
    drop_claims(state, leaving);
  } else {
    forget(state, leaving);
  }
  return {};
}

Outcome apply_one(State& state, const ConfirmDown& command) {
  const NodeRow* node = find_node(state, command.node);
  if (node == nullptr) return {.verdict = Verdict::not_found};
  if (!is_flagged_by(node, command.flagged)) return {.verdict = Verdict::changed_since};

  const auto is_its = [&](const auto& entry) { return entry.second.node == command.node; };
  const bool has_runs = std::any_of(state.instances.begin(), state.instances.end(), is_its) ||
                        std::any_of(state.leaving.begin(), state.leaving.end(), is_its);
  if (!has_runs) return {.verdict = Verdict::redundant};
  note(state, command.at_ms, "node-confirmed-down", node->name);
  // The handover does not wait for these fences. They free the locks of the dead clients.
  for (const auto& [drive, mount] : node->mounts) {
    if (mount.client.empty()) continue;
    (void)begin_fence(state, command.node, drive, "the node is down", command.at_ms);
  }
  for (auto& [key, row] : state.instances) {
    if (row.node == command.node) withdraw(state, key, row);
  }
  for (auto at = state.leaving.begin(); at != state.leaving.end();) {
    const auto here = at++;
    if (here->second.node == command.node) forget(state, here);
  }
  return {};
}

}  // namespace container
