#include <utility>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/state/events.h"

namespace container {

using cmdlog::Outcome;
using cmdlog::Verdict;

Outcome apply_one(State& state, const SetNetworkSettings& command) {
  NetworkState& network = state.network;
  if (!check(command.settings)) return {.verdict = Verdict::invalid};
  if (command.seen != network.settings_version) return {.verdict = Verdict::changed_since};
  if (command.settings == network.settings) {
    return {.verdict = Verdict::redundant, .value = core::raw(network.settings_version)};
  }

  network.settings = command.settings;
  network.settings_version = next(state.applied);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "settings-changed", "the network settings were changed");
  return {.verdict = Verdict::applied, .value = core::raw(network.settings_version)};
}

Outcome apply_one(State& state, const CreateNetwork& command) {
  const auto found = state.network.networks.find(command.name);
  if (found == state.network.networks.end()) {
    auto next = networks_after_create(state, command.name, command.is_internal);
    if (!next) return {.verdict = Verdict::invalid};
    state.network = std::move(*next);
  } else {
    NetworkRow& row = found->second;
    if (row.is_internal != command.is_internal) return {.verdict = Verdict::exists};
    if (row.is_standalone) return {.verdict = Verdict::redundant};
    if (!stacks_on(state, command.name).empty()) return {.verdict = Verdict::exists};
    row.is_standalone = true;  // Only runs that are still stopping kept the network.
  }
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "network-created", command.name);
  return {};
}

Outcome apply_one(State& state, const RemoveNetwork& command) {
  const auto found = state.network.networks.find(command.name);
  if (found == state.network.networks.end()) return {.verdict = Verdict::not_found};
  if (!stacks_on(state, command.name).empty()) return {.verdict = Verdict::invalid};
  if (!found->second.is_standalone) return {.verdict = Verdict::not_found};

  found->second.is_standalone = false;
  remove_if_unused(state, command.name);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "network-removed", command.name);
  return {};
}

Outcome apply_one(State& state, const SetSuspect& command) {
  if (!state.nodes.contains(command.node)) return {.verdict = Verdict::not_found};
  auto& suspects = state.network.suspects;
  const bool changes = command.is_suspect
                           ? suspects.try_emplace(command.node, next(state.applied)).second
                           : suspects.erase(command.node) > 0;
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

Outcome apply_one(State& state, const WithdrawFloatingIp& command) {
  FloatingIpRow& row = state.network.floating;
  if (row.version != command.seen) return {.verdict = Verdict::changed_since};
  if (row.holder == core::NodeId{} || row.is_withdrawn) return {.verdict = Verdict::redundant};

  row.is_withdrawn = true;
  row.version = next(state.applied);
  return {};
}

Outcome apply_one(State& state, const ReleaseFloatingIp& command) {
  FloatingIpRow& row = state.network.floating;
  if (row.version != command.seen || row.holder != command.life.node || !row.is_withdrawn) {
    return {.verdict = Verdict::changed_since};
  }
  row = {.version = next(state.applied)};
  return {};
}

Outcome apply_one(State& state, const GrantFloatingIp& command) {
  FloatingIpRow& row = state.network.floating;
  const bool is_free = row.holder == core::NodeId{} || row.is_withdrawn;
  if (row.version != command.seen || !is_free) return {.verdict = Verdict::changed_since};
  if (command.node == core::NodeId{}) {
    if (row.holder == core::NodeId{}) return {.verdict = Verdict::redundant};
    row = {.version = next(state.applied)};
    return {};
  }
  const auto node = state.nodes.find(command.node);
  const Ipv4 address = state.network.settings.floating_ip;
  if (node == state.nodes.end()) return {.verdict = Verdict::not_found};
  if (address == 0 || !node->second.is_reachable) return {.verdict = Verdict::changed_since};

  row = {.holder = command.node, .address = address, .version = next(state.applied)};
  note(state, command.at_ms, "floating-ip-moved", node->second.name, ipv4_text(address));
  return {};
}

}  // namespace container
