#include "containers/model/schedule/updates.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"

namespace container {
namespace {

bool runs(const State& state, const InstanceRow& row) {
  return row.node != core::NodeId{} && state.nodes.at(row.node).is_reachable &&
         row.seen.state == RunState::running;
}

/// Beyond the instances of the same service: they stand side by side.
auto end_of_service(const State& state, const InstanceKey& key) {
  return state.instances.upper_bound({key.stack, key.service, ~0ULL});
}

bool is_outdated(const std::pair<const InstanceKey, InstanceRow>& entry) {
  return entry.second.is_outdated;
}

/// Whether both reports are of one container that has run without interruption.
bool is_same_start(const Seen& before, const Seen& now) {
  return before == now || (before.container == now.container && !is_stable(before));
}

/// Waiting does not bring it up. Updates runs after the scheduler has placed all that it can.
bool is_stuck(const InstanceRow& row) {
  return row.node == core::NodeId{} || row.seen.state == RunState::failed;
}

}  // namespace

bool drains_in_turn(const State& state, const InstanceKey& key, const InstanceRow& row) {
  if (!runs(state, row) || state.nodes.at(row.node).availability != Availability::drained) {
    return false;
  }
  const StackSpec& stack = state.stacks.at(key.stack).spec;
  const ServiceSpec& spec = stack.services.at(key.service);
  return !spec.is_global && spec.replicas > 1 && beside(stack, key).size() == 1;
}

bool needs_updates(const State& state) {
  return has_outdated(state) ||
         std::any_of(state.instances.begin(), state.instances.end(), [&state](const auto& entry) {
           return drains_in_turn(state, entry.first, entry.second);
         });
}

bool has_outdated(const State& state) {
  return std::any_of(state.instances.begin(), state.instances.end(), is_outdated);
}

void Updates::look(const State& state, core::Time now) {
  std::map<Run, Sight> sights;
  for (auto first = state.instances.begin(); first != state.instances.end();) {
    const auto end = end_of_service(state, first->first);
    const bool is_updated = std::any_of(first, end, [&state](const auto& entry) {
      return is_outdated(entry) || drains_in_turn(state, entry.first, entry.second);
    });
    for (; first != end; ++first) {
      const auto& [key, row] = *first;
      if (!is_updated || !runs(state, row)) continue;
      const Run run{key, row.epoch};
      const auto known = sights_.find(run);
      const bool is_same = known != sights_.end() && is_same_start(known->second.seen, row.seen);
      sights.emplace(run, Sight{row.seen, is_same ? known->second.since : now});
    }
  }
  sights_ = std::move(sights);
}

/// Whether nothing has to wait for it. An outdated one has shown before that it stays up.
bool Updates::is_up(const State& state, const InstanceKey& key, const InstanceRow& row,
                    core::Time now) const {
  if (row.is_outdated || drains_in_turn(state, key, row)) return runs(state, row);
  if (is_completed(row)) return true;
  const auto sight = sights_.find(Run{key, row.epoch});
  // The leader's own timer covers nodes of earlier releases, which report stability at once.
  return sight != sights_.end() && is_stable(row.seen) &&
         now - sight->second.since >= kStablePeriod;
}

std::vector<Command> Updates::plan(const State& state, core::Time now, core::WallMs at_ms) {
  look(state, now);
  std::vector<Command> commands;
  for (auto first = state.instances.begin(); first != state.instances.end();) {
    const auto end = end_of_service(state, first->first);
    const std::ptrdiff_t at_once = find_spec(state, first->first)->updates_at_once;
    std::ptrdiff_t down = std::count_if(first, end, [&](const auto& entry) {
      return !is_up(state, entry.first, entry.second, now);
    });
    bool may_drain = std::all_of(first, end, [&](const auto& entry) {
      return is_stuck(entry.second) || is_up(state, entry.first, entry.second, now);
    });
    for (; first != end; ++first) {
      const auto& [key, row] = *first;
      // One that serves nobody is replaced whatever the others do, and is counted already.
      const bool is_replaced = row.is_outdated && (!runs(state, row) || down < at_once);
      if (!is_replaced && !(may_drain && drains_in_turn(state, key, row))) continue;
      if (runs(state, row)) ++down;
      may_drain = false;
      commands.emplace_back(WithdrawInstance{
          .lead = state.lead.index, .instance = key, .epoch = row.epoch, .at_ms = at_ms});
    }
  }
  return commands;
}

}  // namespace container
