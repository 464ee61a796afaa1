#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/apply/generation.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/placement/drives.h"
#include "containers/model/placement/runs.h"
#include "containers/model/state/events.h"
#include "containers/model/state/features.h"
#include "containers/model/state/names.h"
#include "containers/model/state/voters.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

// Beyond it the token that expires first goes, which nobody misses.
constexpr std::size_t kMostTokens = 1000;

bool reads_this_cluster(const State& state, const NodeFacts& facts) {
  return facts.oldest_format <= state.cluster.format_level &&
         state.cluster.format_level <= facts.newest_format;
}

/// A node that has just joined. Whatever it will run, it runs as the present settings say.
NodeRow new_node(const State& state, const std::string& name, const std::string& key, NodeRole role,
                 const std::string& address) {
  NodeRow row{.name = name, .key = key, .role = role, .facts = {}};
  row.facts.address = address;
  row.fence_timeout_ms = state.settings.fence_timeout_ms;
  row.stop_grace_ms = state.settings.stop_grace_ms;
  row.drive_timeout_ms = state.settings.drive_timeout_ms;
  row.generation = state.cluster.generation;
  return row;
}

std::map<std::string, TokenRow>::iterator find_token(State& state, const AddNode& command) {
  const auto token = state.tokens.find(command.token_hash);
  const bool is_good = token != state.tokens.end() && command.at_ms < token->second.expires_ms;
  return is_good ? token : state.tokens.end();
}

/// A node that an emergency left behind: it is the machine that it was, and has its volumes.
Outcome take_back(State& state, core::NodeId id, NodeRow& row, const AddNode& command) {
  const auto token = find_token(state, command);
  if (token == state.tokens.end()) return {.verdict = Verdict::not_found};
  row.generation = state.cluster.generation;
  row.role = token->second.role;
  row.facts.address = command.address;
  state.tokens.erase(token);
  settle_global_slots(state);
  note(state, command.at_ms, "node-added", row.name, "rejoined");
  return {.verdict = Verdict::applied, .value = core::raw(id)};
}

/// Takes over what the node tells of itself. An address that it leaves out stays. False if all is
/// known.
bool describe(State& state, core::NodeId id, NodeFacts facts) {
  NodeRow& row = state.nodes.at(id);
  if (facts.address.empty()) facts.address = row.facts.address;
  settle_drives(state, id, facts);
  // A restarted daemon that has not checked its host yet must not lose its tunnels.
  if (facts.network == NodeNetwork()) facts.network = row.facts.network;
  std::erase_if(facts.network.routes,
                [](const HostRoute& route) { return !route.destination.is_valid(); });
  if (facts == row.facts) return false;
  row.facts = std::move(facts);
  settle_global_slots(state);
  return true;
}

/// What the node ran and nobody waits for is forgotten, since nobody will ever tell of it.
void forget_unclaimed(State& state, core::NodeId node) {
  for (auto at = state.leaving.begin(); at != state.leaving.end();) {
    const auto here = at++;
    const LeavingRow& row = here->second;
    if (row.node == node && row.claims.empty() && row.addresses.empty()) forget(state, here);
  }
}

void forget_in_network(NetworkState& network, core::NodeId id, const NodeRow& node) {
  network.suspects.erase(id);
  network.stopping.erase(id);
  if (network.floating.holder == id) network.floating.fence_timeout_ms = node.fence_timeout_ms;
}

}  // namespace

Outcome apply_one(State& state, const FoundCluster& command) {
  const bool is_sound = command.identity.is_known() && command.format_level != 0 &&
                        is_node_name(command.node) && !command.address.empty() &&
                        !command.key.empty() && check(command.network) &&
                        check(command.failover.value_or(FailoverSettings()));
  if (!is_sound) return {.verdict = Verdict::invalid};
  if (state.cluster.identity == command.identity) {
    return {.verdict = Verdict::redundant, .value = 1};
  }
  if (state.cluster.identity.is_known()) return {.verdict = Verdict::exists};

  state.cluster = {command.identity, command.label, command.format_level};
  state.network.settings = command.network;
  if (command.failover) state.settings = *command.failover;
  state.last_node = 1;
  state.nodes.emplace(core::NodeId{1},
                      new_node(state, command.node, command.key, NodeRole::voter, command.address));
  note(state, command.at_ms, "cluster-founded", command.node);
  return {.verdict = Verdict::applied, .value = 1};
}

Outcome apply_one(State& state, const IssueToken& command) {
  if (command.hash.empty() || command.role > NodeRole::voter) return {.verdict = Verdict::invalid};
  const TokenRow row{command.role, command.expires_ms};
  if (const auto found = state.tokens.find(command.hash); found != state.tokens.end()) {
    return {.verdict = found->second == row ? Verdict::redundant : Verdict::exists};
  }
  state.tokens.emplace(command.hash, row);
  if (state.tokens.size() > kMostTokens) {
    const auto expires_earlier = [](const auto& left, const auto& right) {
      return left.second.expires_ms < right.second.expires_ms;
    };
    state.tokens.erase(std::min_element(state.tokens.begin(), state.tokens.end(), expires_earlier));
  }
  return {};
}

Outcome apply_one(State& state, const RevokeToken& command) {
  const bool was_there = state.tokens.erase(command.hash) > 0;
  return {.verdict = was_there ? Verdict::applied : Verdict::not_found};
}

Outcome apply_one(State& state, const AddNode& command) {
  const bool is_sound =
      is_node_name(command.name) && !command.address.empty() && !command.key.empty();
  if (!is_sound) return {.verdict = Verdict::invalid};
  for (auto& [id, row] : state.nodes) {
    if (row.name != command.name && row.key != command.key) continue;
    if (row.name != command.name || row.key != command.key) return {.verdict = Verdict::exists};
    if (is_left_behind(state, row)) return take_back(state, id, row, command);
    return {.verdict = Verdict::redundant, .value = core::raw(id)};
  }
  const auto token = find_token(state, command);
  if (token == state.tokens.end()) return {.verdict = Verdict::not_found};

  const core::NodeId id{++state.last_node};
  state.nodes.emplace(
      id, new_node(state, command.name, command.key, token->second.role, command.address));
  state.tokens.erase(token);
  settle_global_slots(state);
  note(state, command.at_ms, "node-added", command.name, "joined");
  return {.verdict = Verdict::applied, .value = core::raw(id)};
}

Outcome apply_one(State& state, const RemoveNode& command) {
  const auto node = state.nodes.find(command.node);
  if (node == state.nodes.end()) return {.verdict = Verdict::not_found};
  if (node->second.role == NodeRole::voter && !can_decide_without(state, command.node)) {
    return {.verdict = Verdict::invalid};
  }

  for (auto& [key, row] : state.instances) {
    if (row.node == command.node) withdraw(state, key, row);
    if (row.wanted == command.node) row.wanted = {};
  }
  forget_unclaimed(state, command.node);
  forget_in_network(state.network, command.node, node->second);
  NodeRow gone = std::move(node->second);
  state.nodes.erase(node);
  note(state, command.at_ms, "node-removed", gone.name);
  lose_volumes_of_node(state, gone.name);
  const auto is_its = [&](const auto& entry) { return entry.second.node == command.node; };
  if (std::any_of(state.leaving.begin(), state.leaving.end(), is_its)) {
    gone.is_reachable = false;
    gone.flagged = next(state.applied);
    state.removed.emplace(command.node, std::move(gone));
  }
  // Volumes of instances that are gone, too, are missed by nobody.
  std::erase_if(state.homes, [&](const auto& home) {
    return home.second == command.node && !state.instances.contains(home.first);
  });
  settle_global_slots(state);
  return {};
}

Outcome apply_one(State& state, const SetRole& command) {
  if (command.role > NodeRole::voter) return {.verdict = Verdict::invalid};
  const auto node = state.nodes.find(command.node);
  if (node == state.nodes.end()) return {.verdict = Verdict::not_found};
  if (node->second.role == command.role) return {.verdict = Verdict::redundant};
  if (command.role == NodeRole::learner && !can_decide_without(state, command.node)) {
    return {.verdict = Verdict::invalid};
  }
  node->second.role = command.role;
  settle_global_slots(state);
  return {};
}

Outcome apply_one(State& state, const SetAvailability& command) {
  if (command.availability > Availability::drained) return {.verdict = Verdict::invalid};
  const auto node = state.nodes.find(command.node);
  if (node == state.nodes.end()) return {.verdict = Verdict::not_found};
  if (node->second.availability == command.availability) return {.verdict = Verdict::redundant};

  node->second.availability = command.availability;
  note(state, command.at_ms, "node-availability", node->second.name, name_of(command.availability));
  return {};
}

Outcome apply_one(State& state, const StartNode& command) {
  const auto node = state.nodes.find(command.node);
  if (node == state.nodes.end()) return {.verdict = Verdict::not_found};
  if (!reads_this_cluster(state, command.facts)) return {.verdict = Verdict::invalid};
  NodeRow& row = node->second;
  if (command.token != 0 && row.token == command.token) {
    return {.verdict = Verdict::redundant, .value = core::raw(row.epoch)};
  }

  row.epoch = next(row.epoch);
  row.token = command.token;
  if (state.cluster.supports(feature::kFullReports)) row.started = next(state.applied);
  (void)describe(state, command.node, command.facts);
  return {.verdict = Verdict::applied, .value = core::raw(row.epoch)};
}

Outcome apply_one(State& state, const DescribeNode& command) {
  if (!reads_this_cluster(state, command.facts)) return {.verdict = Verdict::invalid};
  const bool changes = describe(state, command.life.node, command.facts);
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

Outcome apply_one(State& state, const SetFormatLevel& command) {
  if (command.level <= state.cluster.format_level) return {.verdict = Verdict::redundant};
  const auto cannot_read = [&](const auto& node) {
    return node.second.facts.newest_format < command.level;
  };
  if (std::any_of(state.nodes.begin(), state.nodes.end(), cannot_read)) {
    return {.verdict = Verdict::changed_since};
  }
  const bool had_ids = state.cluster.supports(feature::kDriveIds);
  const bool had_rows = state.cluster.supports(feature::kVolumeRows);
  state.cluster.format_level = command.level;
  if (!had_ids && command.level >= feature::kDriveIds.level) settle_all_drives(state);
  if (!had_rows && state.cluster.supports(feature::kVolumeRows)) {
    infer_volume_rows(state);
    if (!state.volumes.rows.empty()) note_backup_change(state, command.at_ms);
  }
  note(state, command.at_ms, "format-raised", command.level);
  return {};
}

}  // namespace container
