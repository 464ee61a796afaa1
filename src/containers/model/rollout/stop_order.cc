#include "containers/model/rollout/stop_order.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "containers/model/rollout/dependents.h"

namespace container {
namespace {

template <class Leaving>
auto leaving_runs_of(Leaving& leaving, const std::string& stack, const std::string& service) {
  return std::ranges::subrange(leaving.lower_bound({{stack, service, 0}, 0}),
                               leaving.upper_bound({{stack, service, ~0ULL}, ~0ULL}));
}

}  // namespace

void order_stops(State& state, const std::string& stack) {
  const StackSpec& spec = state.stacks.at(stack).spec;
  if (!spec.behavior().stops_dependents_first) return;
  std::vector<std::pair<std::string, std::set<std::string>>> services;
  services.reserve(spec.services.size());
  for (const auto& [name, service] : spec.services) {
    services.emplace_back(name, dependencies_of(spec, name));
  }
  // A service has more dependencies than each of its dependencies, so dependents come first.
  std::ranges::stable_sort(services, std::greater(),
                           [](const auto& one) { return one.second.size(); });
  std::map<std::string, Words> dependents;
  std::map<std::string, std::uint64_t> wait_ms;
  for (const auto& [name, dependencies] : services) {
    std::uint64_t stop_ms = 0;
    for (auto& [run, row] : leaving_runs_of(state.leaving, stack, name)) {
      stop_ms = std::max(stop_ms, row.stop_delay_ms + row.grace_ms + kStopConfirmationMs);
      if (row.withdrawn != next(state.applied)) continue;
      row.stops_after = dependents[name];
      row.stop_wait_ms = wait_ms[name];
    }
    if (stop_ms == 0) continue;
    for (const std::string& dependency : dependencies) {
      dependents[dependency].push_back(name);
      wait_ms[dependency] = std::max(wait_ms[dependency], wait_ms[name] + stop_ms);
    }
  }
}

void StopOrder::look(const State& state, core::NodeId self, core::Time now) {
  std::erase_if(deadlines_, [&](const auto& one) { return !state.leaving.contains(one.first); });
  for (const auto& [run, row] : state.leaving) {
    if (row.node != self || row.stop_wait_ms == 0) continue;
    deadlines_.try_emplace(run, now + core::from_ms(row.stop_wait_ms));
  }
}

std::optional<core::Time> StopOrder::held_until(const State& state, const Run& run,
                                                core::Time now) const {
  const auto deadline = deadlines_.find(run);
  if (deadline == deadlines_.end() || now >= deadline->second) return std::nullopt;
  const LeavingRow& row = state.leaving.at(run);
  if (!find_node(state, row.node)->is_reachable) return std::nullopt;
  for (const std::string& service : row.stops_after) {
    for (const auto& [other, dependent] :
         leaving_runs_of(state.leaving, run.instance.stack, service)) {
      if (dependent.withdrawn <= row.withdrawn && find_node(state, dependent.node)->is_reachable) {
        return deadline->second;
      }
    }
  }
  return std::nullopt;
}

}  // namespace container
