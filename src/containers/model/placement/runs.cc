#include "containers/model/placement/runs.h"

#include <algorithm>
#include <limits>

#include "base/core/check.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/format.h"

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

}  // namespace

void place(State& state, const InstanceKey& key, InstanceRow& row, core::NodeId node) {
  const ServiceSpec* spec = find_spec(state, key);
  CHECK(row.node == core::NodeId{} && spec != nullptr);
  row.epoch = core::raw(next(state.applied));
  if (row.last != node && state.cluster.format_level >= kFormatOfInstanceVolumes) {
    row.arrived = row.epoch;
    row.has_moved = row.last != core::NodeId{};
  }
  row.node = node;
  row.last = node;
  row.wanted = {};
  row.seen = {};
  row.claims = claims_of(*spec, state.nodes.at(node).facts.drives);
  hold(state, {key, row.epoch}, row.claims);
  row.addresses = assign_addresses(state, {key, row.epoch});
  if (is_tied(*spec)) state.homes.insert_or_assign(key, node);
}

void withdraw(State& state, const InstanceKey& key, InstanceRow& row) {
  if (row.node == core::NodeId{}) return;
  const ServiceSpec* spec = find_spec(state, key);
  CHECK(spec != nullptr);
  const NodeRow& node = state.nodes.at(row.node);
  state.leaving.emplace(Run{key, row.epoch},
                        LeavingRow{.node = row.node,
                                   .withdrawn = next(state.applied),
                                   .claims = std::move(row.claims),
                                   .grace_ms = spec->stop_grace_ms.value_or(node.stop_grace_ms),
                                   .addresses = std::move(row.addresses)});
  row.addresses.clear();
  row.node = {};
  row.seen = {};
  row.claims.clear();
  row.is_outdated = false;
}

void renew(State& state, const InstanceKey& key, InstanceRow& row, const ServiceSpec& wanted) {
  const bool has_others = wanted.is_global || wanted.replicas > 1;
  // How long a run with claims may take to stop follows from the spec that it was placed with.
  const bool may_go_on = has_others && wanted.updates_at_once != 0 && row.claims.empty() &&
                         row.seen.state == RunState::running;
  if (may_go_on) {
    row.is_outdated = true;
  } else {
    withdraw(state, key, row);
  }
}

void drop_claims(State& state, std::map<Run, LeavingRow>::iterator leaving) {
  let_go(state, leaving->first, leaving->second.claims);
  leaving->second.claims.clear();
}

void forget(State& state, std::map<Run, LeavingRow>::iterator leaving) {
  const core::NodeId node = leaving->second.node;
  drop_claims(state, leaving);
  release_addresses(state, leaving->second.addresses);
  state.leaving.erase(leaving);
  if (!state.removed.contains(node)) return;
  const auto is_there = [node](const auto& entry) { return entry.second.node == node; };
  if (std::none_of(state.leaving.begin(), state.leaving.end(), is_there)) state.removed.erase(node);
}

void settle_slots(State& state, const std::string& name) {
  const StackRow& stack = state.stacks.at(name);
  for (auto at = state.instances.lower_bound({name, "", 0});
       at != state.instances.end() && at->first.stack == name;) {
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
