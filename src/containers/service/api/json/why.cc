#include "containers/service/api/json/why.h"

#include <algorithm>
#include <vector>

#include "containers/model/placement/claim.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/rollout/dependents.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/updates.h"
#include "containers/model/state/run_status.h"

namespace drivers {
namespace {

using container::Claim;

bool exclude(const std::vector<Claim>& left, const std::vector<Claim>& right) {
  return std::any_of(left.begin(), left.end(), [&](const Claim& one) {
    return std::any_of(right.begin(), right.end(),
                       [&](const Claim& other) { return container::excludes(one, other); });
  });
}

}  // namespace

bool is_unknown(const container::State& state, const container::InstanceRow& row) {
  const auto node = state.nodes.find(row.node);
  return has_running_container(row.seen) && node != state.nodes.end() &&
         !node->second.facts.has_engine;
}

/// When the old copy that it waits for must have stopped, as the leader counts it (rule Q26).
std::string Reasons::why_not_yet(const container::InstanceKey& key) const {
  const container::State& state = *moment_.view;
  const container::ServiceSpec* spec = container::find_spec(state, key);
  for (const auto& [run, handover] : moment_.status.handovers) {
    const auto leaving = state.leaving.find(run);
    if (spec == nullptr || leaving == state.leaving.end()) continue;
    // The old node no longer reports a drive that it has lost.
    std::map<std::string, container::Drive> drives;
    for (const Claim& claim : leaving->second.claims) drives[claim.drive].is_replicated = true;
    if (!exclude(claims_of(state, key, drives), leaving->second.claims)) continue;
    return "; " + handover.why;
  }
  return "";
}

container::Explanation Reasons::explain(const container::InstanceKey& key) {
  const auto found = moment_.view->instances.find(key);
  if (found == moment_.view->instances.end()) return {""};
  const container::InstanceRow& row = found->second;
  if (is_unknown(*moment_.view, row)) {
    return {std::string("Docker on the node is not responding; the last known state was ") +
            name_of(row.seen.state)};
  }
  if (drains_in_turn(*moment_.view, key, row)) {
    return {"the node is draining; this instance moves when the other replicas are up"};
  }
  if (row.seen.state == container::RunState::running) {
    const container::NodeRow* node = find_node(*moment_.view, row.node);
    if (!health_) health_.emplace(*moment_.view);
    if (!row.addresses.empty() && health_->is_cut_off(row.node)) {
      return {"other nodes cannot reach the instance: " + health_->problem(row.node)};
    }
    if (node == nullptr || row.is_outdated) return {find_update_hold(*moment_.view, key, row)};
    const std::string lost = find_missing_drive(*moment_.view, key, *node);
    if (lost.empty()) return {""};
    return {"the node has lost drive " + lost +
            ", and the instance moves only if another node can run it; see `clouduler drive ls`"};
  }
  if (row.node != core::NodeId{} || container::is_completed(row)) return {row.seen.why};
  if (!board_) board_.emplace(*moment_.view);
  container::Explanation explanation = container::explain(*board_, key);
  explanation.text += why_not_yet(key);
  return explanation;
}

}  // namespace drivers
