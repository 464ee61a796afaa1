#include "containers/model/placement/runs.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <ranges>
#include <utility>

#include "base/core/check.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

void hold(State& state, const Run& run, const std::vector<Claim>& claims) {
  for (const Claim& claim : claims) state.writers.insert({claim, run});
}

void let_go(State& state, const Run& run, const std::vector<Claim>& claims) {
  for (const Claim& claim : claims) state.writers.erase({claim, run});
}

bool is_wanted(const State& state, const StackSpec& spec, const InstanceKey& key) {
  const auto found = spec.services.find(key.service);
  if (found == spec.services.end()) return false;
  const ServiceSpec& service = found->second;
  if (!service.is_global) return key.slot <= service.replicas;
  if (key.slot > std::numeric_limits<std::uint32_t>::max()) return false;
  const core::NodeId id{static_cast<std::uint32_t>(key.slot)};
  const auto node = state.nodes.find(id);
  return node != state.nodes.end() && satisfies(id, node->second, service.constraints);
}

/// Makes a row unless there is one.
void want(State& state, core::Index version, InstanceKey key) {
  InstanceRow row;
  row.version = version;
  state.instances.try_emplace(std::move(key), std::move(row));
}

/// LeavingRow::stop_delay_ms of a run that has been getting connections. Without another backend a
/// delay would only make the outage longer.
std::uint64_t stop_delay_of(const State& state, const Run& run, const LeavingRow& row) {
  const InstanceKey& key = run.instance;
  const ServiceSpec* spec = find_spec(state, key);
  if (!state.cluster.supports(feature::kOperations) || spec == nullptr ||
      !find_node(state, row.node)->is_reachable) {
    return 0;
  }
  if (spec->stop_delay_ms) return std::max<std::uint64_t>(*spec->stop_delay_ms, 1);
  const auto serves = [](const auto& other) {
    return other.second.seen.state == RunState::running && !other.second.addresses.empty();
  };
  const bool has_other =
      std::any_of(state.instances.lower_bound({key.stack, key.service, 0}),
                  state.instances.upper_bound({key.stack, key.service, ~0ULL}), serves);
  const bool has_serving =
      std::any_of(state.leaving.lower_bound({{key.stack, key.service, 0}, 0}),
                  state.leaving.upper_bound({{key.stack, key.service, ~0ULL}, ~0ULL}),
                  [](const auto& other) { return other.second.is_serving; });
  if ((!has_other && !has_serving) || row.addresses.empty()) return 0;
  constexpr std::uint64_t kProxyStopDelayMs = 3'000;  // Traefik does not confirm a reload.
  return spec->domains.empty() ? kDefaultStopDelayMs : kProxyStopDelayMs;
}

/// Whether the run's claims, and the time that it has to stop, are also right for `wanted`.
bool has_lasting_claims(const State& state, const InstanceKey& key, const InstanceRow& row,
                        const ServiceSpec& wanted) {
  if (row.claims.empty()) return true;
  const std::vector<Claim> declared =
      write_claims_of(wanted, state.nodes.at(row.node).facts.drives);
  // In a group, the row also has claims that the spec does not declare; see refresh_claims().
  const bool has_groups = state.stacks.at(key.stack).spec.behavior().groups_by_path;
  const std::vector<Claim> written =
      has_groups ? write_claims_of(*find_spec(state, key), replicated_drives(state)) : row.claims;
  return state.cluster.supports(feature::kOperations) &&
         wanted.stop_grace_ms == find_spec(state, key)->stop_grace_ms && declared == written;
}

/// The longest time to stop that the node's guard may hold for the run.
std::uint64_t guarded_grace_ms(const State& state, const ServiceSpec& spec,
                               const InstanceRow& row) {
  if (spec.stop_grace_ms) return *spec.stop_grace_ms;
  const NodeRow& node = state.nodes.at(row.node);
  if (node.settings != state.settings_version) {
    return std::max(node.stop_grace_ms, row.stop_grace_ms);
  }
  return row.stop_grace_ms == 0 || has_explicit_grace(state.settings) ? node.stop_grace_ms
                                                                      : row.stop_grace_ms;
}

}  // namespace

void place(State& state, const InstanceKey& key, InstanceRow& row, core::NodeId node) {
  const ServiceSpec* spec = find_spec(state, key);
  CHECK(row.node == core::NodeId{} && spec != nullptr);
  row.epoch = core::raw(next(state.applied));
  if (row.last != node && state.cluster.supports(feature::kInstanceVolumes)) {
    row.arrived = row.epoch;
    row.has_moved = row.last != core::NodeId{};
  }
  row.node = node;
  row.last = node;
  row.wanted = {};
  row.seen = {};
  row.claims = claims_of(state, key, state.nodes.at(node).facts.drives);
  if (state.cluster.supports(feature::kOneGrace)) {
    row.stop_grace_ms = state.stacks.at(key.stack).spec.behavior().stop_grace_ms;
  }
  hold(state, {key, row.epoch}, row.claims);
  row.addresses = assign_addresses(state, {key, row.epoch});
  if (is_tied(*spec)) state.homes.insert_or_assign(key, node);
  assign_volumes(state, key, node);
  add_volume_writer(state, {key, row.epoch});
}

void withdraw(State& state, const InstanceKey& key, InstanceRow& row, Exit exit) {
  if (row.node == core::NodeId{}) return;
  const ServiceSpec* spec = find_spec(state, key);
  CHECK(spec != nullptr);
  const NodeRow& node = state.nodes.at(row.node);
  const Run run{key, row.epoch};
  LeavingRow leaving{.node = row.node,
                     .withdrawn = next(state.applied),
                     .claims = std::move(row.claims),
                     .grace_ms = guarded_grace_ms(state, *spec, row),
                     .addresses = std::move(row.addresses),
                     .is_serving = exit == Exit::when_replaced,
                     .overlaps = exit == Exit::when_replaced};
  const Seen seen = std::exchange(row.seen, {});
  row.addresses.clear();
  row.node = {};
  row.claims.clear();
  row.is_outdated = false;
  row.matched = {};
  if (exit == Exit::after_balancing && seen.state == RunState::running) {
    leaving.stop_delay_ms = stop_delay_of(state, run, leaving);
  }
  state.leaving.emplace(run, std::move(leaving));
  if (!spec->runs_once) return;
  row.completed = row.version;
  const bool has_ended = seen.state == RunState::completed || seen.state == RunState::failed;
  row.seen = has_ended ? seen : lost_run(seen, "it was taken off node " + node.name);
  if (row.seen.at_ms == 0) row.seen.at_ms = row.placed_ms;
}

void release(State& state, const Run& run, LeavingRow& row) {
  row.is_serving = false;
  row.stop_delay_ms = stop_delay_of(state, run, row);
}

void renew(State& state, const InstanceKey& key, InstanceRow& row, const ServiceSpec& wanted,
           const UpdatePace& pace, bool awaits_dependencies) {
  const bool is_rolling = (wanted.is_global || wanted.replicas > 1) && pace.at_once != 0;
  const bool continues = (is_rolling || awaits_dependencies) && !wanted.is_job &&
                         row.seen.state == RunState::running &&
                         has_lasting_claims(state, key, row, wanted);
  if (continues || starts_first(state, key, row, wanted, pace)) {
    row.is_outdated = true;
    row.matched = {};
  } else {
    withdraw(state, key, row);
  }
}

void settle_homes(State& state, const std::map<InstanceKey, core::NodeId>& homes) {
  for (const auto& [key, node] : homes) {
    state.homes[key] = node;
    const auto row = state.instances.find(key);
    if (row != state.instances.end() && row->second.node != node) withdraw(state, key, row->second);
  }
}

void refresh_claims(State& state, const std::string& stack) {
  std::map<InstanceKey, std::vector<Claim>> gained;
  for (auto& [key, row] : stack_instances(state, stack)) {
    if (row.node == core::NodeId{}) continue;
    // A run keeps its claims on a drive that its node has lost.
    std::map<std::string, Drive> drives = state.nodes.at(row.node).facts.drives;
    for (const Claim& claim : row.claims) drives[claim.drive].is_replicated = true;
    std::vector<Claim> wanted = claims_of(state, key, drives);
    let_go(state, {key, row.epoch}, row.claims);
    std::erase_if(row.claims, [&wanted, is_current = !row.is_outdated](const Claim& claim) {
      return is_current && claim.is_member && !std::ranges::binary_search(wanted, claim);
    });
    hold(state, {key, row.epoch}, row.claims);
    std::ranges::set_difference(wanted, row.claims, std::back_inserter(gained[key]));
  }
  for (const auto& [key, claims] : gained) {
    InstanceRow& row = state.instances.at(key);
    if (!may_write(state.nodes.at(row.node), claims) ||
        find_blocker(state, key, row.node, claims)) {
      withdraw(state, key, row);
      continue;
    }
    row.claims.insert(row.claims.end(), claims.begin(), claims.end());
    std::ranges::sort(row.claims);
    hold(state, {key, row.epoch}, claims);
  }
}

void drop_claims(State& state, std::map<Run, LeavingRow>::iterator leaving) {
  let_go(state, leaving->first, leaving->second.claims);
  leaving->second.claims.clear();
}

void drop_claims_on(State& state, std::map<Run, LeavingRow>::iterator leaving,
                    const std::string& drive) {
  std::vector<Claim>& claims = leaving->second.claims;
  let_go(state, leaving->first, claims);
  std::erase_if(claims, [&drive](const Claim& claim) { return claim.drive == drive; });
  hold(state, leaving->first, claims);
}

void forget(State& state, std::map<Run, LeavingRow>::iterator leaving) {
  const core::NodeId node = leaving->second.node;
  drop_claims(state, leaving);
  release_addresses(state, leaving->second.addresses);
  remove_volume_writer(state, leaving->first);
  state.leaving.erase(leaving);
  if (!state.removed.contains(node)) return;
  const auto is_there = [node](const auto& entry) { return entry.second.node == node; };
  if (std::none_of(state.leaving.begin(), state.leaving.end(), is_there)) state.removed.erase(node);
}

void settle_slots(State& state, const std::string& name) {
  const StackRow& stack = state.stacks.at(name);
  for (auto [at, end] = stack_instances(state, name); at != end;) {
    if (is_wanted(state, stack.spec, at->first)) {
      ++at;
    } else {
      withdraw(state, at->first, at->second);
      at = state.instances.erase(at);
    }
  }
  for (const auto& [service, spec] : stack.spec.services) {
    if (spec.is_global) {
      for (const auto& [id, node] : state.nodes) {
        if (satisfies(id, node, spec.constraints)) {
          want(state, stack.version, {name, service, core::raw(id)});
        }
      }
    } else {
      for (std::uint64_t slot = 1; slot <= spec.replicas; ++slot) {
        want(state, stack.version, {name, service, slot});
      }
    }
  }
}

void settle_global_slots(State& state) {
  for (const auto& [name, stack] : state.stacks) {
    const auto& services = stack.spec.services;
    const auto is_global = [](const auto& service) { return service.second.is_global; };
    if (std::any_of(services.begin(), services.end(), is_global)) settle_slots(state, name);
  }
}

}  // namespace container
