#include "containers/model/reconcile/withheld_runs.h"

#include <algorithm>

#include "containers/model/apply/generation.h"
#include "containers/model/state/run_status.h"

namespace container {

std::set<Run> find_withheld_runs(const State& state, core::NodeId self,
                                 const std::vector<Found>* found) {
  if (state.cluster.generation == 1 || !state.nodes.contains(self)) return {};
  // Until Docker responds, a restarted daemon relies on its earlier reports, so that traffic
  // continues. A new generation resets has_engine and the key, so older reports do not count.
  const bool trusts_reports =
      found == nullptr && state.nodes.at(self).facts.has_engine && !awaits_tunnel_key(state, self);
  std::set<Run> known;
  std::set<Run> withheld;
  const auto add = [&](const Run& run, const auto& row, bool is_reported) {
    if (row.node != self) return;
    known.insert(run);
    if (!row.addresses.empty() && !(trusts_reports && is_reported)) withheld.insert(run);
  };
  for (const auto& [key, row] : state.instances) {
    add({key, row.epoch}, row, has_running_container(row.seen));
  }
  for (const auto& [run, row] : state.leaving) add(run, row, row.is_serving);
  if (found == nullptr) return withheld;

  const auto is_discarded = [&](const Found& one) {
    return one.run.epoch < core::raw(first_entry(state.cluster.generation)) &&
           !known.contains(one.run) && !one.networks.empty() && !one.is_dead &&
           one.state != Found::State::ended;
  };
  if (std::ranges::none_of(*found, is_discarded)) return {};
  for (const Found& one : *found) {
    if (one.may_run()) withheld.erase(one.run);
  }
  return withheld;
}

bool awaits_tunnel_key(const State& state, core::NodeId self) {
  const auto row = state.nodes.find(self);
  return state.cluster.generation > 1 && row != state.nodes.end() &&
         row->second.facts.network.public_key.empty();
}

State without_addresses_of(State state, const std::set<Run>& runs) {
  for (auto& [key, row] : state.instances) {
    if (runs.contains({key, row.epoch})) row.addresses.clear();
  }
  for (auto& [run, row] : state.leaving) {
    if (!runs.contains(run)) continue;
    row.addresses.clear();
    row.names.clear();
  }
  return state;
}

}  // namespace container
