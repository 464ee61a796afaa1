#include "container/schedule/updates.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace container {
namespace {

/// Without a health check it is not known before whether a container stays up.
constexpr core::Time kSteady = std::chrono::seconds(5);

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

}  // namespace

bool has_outdated(const State& state) {
  return std::any_of(state.instances.begin(), state.instances.end(), is_outdated);
}

void Updates::look(const State& state, core::Time now) {
  std::map<Run, Sight> sights;
  for (auto first = state.instances.begin(); first != state.instances.end();) {
    const auto end = end_of_service(state, first->first);
    const bool is_updated = std::any_of(first, end, is_outdated);
    for (; first != end; ++first) {
      const auto& [key, row] = *first;
      if (!is_updated || !runs(state, row)) continue;
      const Run run{key, row.epoch};
      const auto known = sights_.find(run);
      const bool is_same = known != sights_.end() && known->second.seen == row.seen;
      sights.emplace(run, is_same ? known->second : Sight{row.seen, now});
    }
  }
  sights_ = std::move(sights);
}

/// Whether nothing has to wait for it. An outdated one has shown before that it stays up.
bool Updates::is_up(const State& state, const InstanceKey& key, const InstanceRow& row,
                    core::Time now) const {
  if (row.is_outdated) return runs(state, row);
  if (is_completed(row)) return true;
  const auto sight = sights_.find(Run{key, row.epoch});
  return sight != sights_.end() && now - sight->second.since >= kSteady;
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
    for (; first != end; ++first) {
      const auto& [key, row] = *first;
      if (!row.is_outdated) continue;
      // One that serves nobody is replaced whatever the others do, and is counted already.
      if (runs(state, row)) {
        if (down >= at_once) continue;
        ++down;
      }
      commands.emplace_back(WithdrawInstance{
          .lead = state.lead.index, .instance = key, .epoch = row.epoch, .at_ms = at_ms});
    }
  }
  return commands;
}

}  // namespace container
