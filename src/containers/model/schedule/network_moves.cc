#include "containers/model/schedule/network_moves.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/network/node_health.h"
#include "containers/model/placement/runs.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/schedule/drain.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

// A plan copies the state, and instances that cannot move may stay for days.
constexpr core::Time kReplanPause = std::chrono::seconds(5);

std::set<core::NodeId> nodes_to_leave(const State& state) {
  const auto is_affected = [](const auto& node) {
    const NodeNetwork& facts = node.second.facts.network;
    return !facts.unreached.empty() || !facts.missing.empty();
  };
  if (state.network.networks.empty() || std::ranges::none_of(state.nodes, is_affected)) return {};
  const NetworkHealth health(state);
  std::set<core::NodeId> unsupported;
  std::set<core::NodeId> cut_off;
  std::size_t connected = 0;
  for (const auto& [id, node] : state.nodes) {
    if (!node.is_reachable || state.network.suspects.contains(id)) continue;
    if (!node.facts.network.missing.empty()) unsupported.insert(id);
    if (health.is_cut_off(id)) cut_off.insert(id);
    if (health.problem(id).empty()) connected += 1;
  }
  if (connected > cut_off.size()) unsupported.merge(cut_off);
  return unsupported;
}

std::vector<InstanceKey> instances_to_move(const State& state, core::NodeId node) {
  const NetworkHealth health(state);
  std::set<ServiceKey> provided;  // By an instance that is on a healthy node or on its way there.
  for (const auto& [key, row] : state.instances) {
    const core::NodeId place = row.node != core::NodeId{} ? row.node : row.wanted;
    if (place == core::NodeId{} || has_finished(row) || !health.problem(place).empty()) continue;
    provided.insert({key.stack, key.service});
  }
  std::vector<InstanceKey> keys;
  for (const auto& [key, row] : state.instances) {
    if (row.node != node || row.addresses.empty() || has_finished(row)) continue;
    const ServiceSpec& spec = *find_spec(state, key);
    if (spec.is_global || spec.runs_once) continue;
    const bool moves = health.is_cut_off(node)
                           ? !spec.is_job && provided.insert({key.stack, key.service}).second
                           : row.seen.container.empty();
    if (moves) keys.push_back(key);
  }
  return keys;
}

/// Where the scheduler would put each instance; 0: nowhere, or it would leave data behind. An
/// outdated instance stays too, because a move would update it out of turn.
std::map<InstanceKey, core::NodeId> forecast_targets(const State& state,
                                                     const std::vector<InstanceKey>& keys) {
  State after = state;
  for (const InstanceKey& key : keys) {
    for (const InstanceKey& member : beside(state, key)) {
      InstanceRow& row = after.instances.at(member);
      if (row.node != core::NodeId{} && !is_completed(row)) withdraw(after, member, row);
    }
  }
  schedule_until_settled(after);
  std::map<InstanceKey, core::NodeId> targets;
  for (const InstanceKey& key : keys) {
    const core::NodeId to = after.instances.at(key).node;
    const auto stays = [&](const InstanceKey& member) {
      return state.instances.at(member).is_outdated || !pins_against(state, member, to).empty() ||
             !find_hold(state, member).empty();
    };
    const bool is_stuck = std::ranges::any_of(beside(state, key), stays);
    targets[key] = is_stuck ? core::NodeId{} : to;
  }
  return targets;
}

/// Also keeps the instances that are connected to one that stays, directly or through others.
void keep_neighbors(const State& state, std::map<InstanceKey, core::NodeId>& targets) {
  std::set<std::string> kept;
  const auto is_kept = [&kept](const auto& address) { return kept.contains(address.first); };
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (auto& [key, to] : targets) {
      const Addresses& addresses = state.instances.at(key).addresses;
      if (to != core::NodeId{} && std::ranges::none_of(addresses, is_kept)) continue;
      to = {};
      for (const auto& [network, address] : addresses) {
        if (kept.insert(network).second) has_grown = true;
      }
    }
  }
}

}  // namespace

std::vector<MoveInstance> NetworkMoves::look(const State& state, core::Time now,
                                             core::WallMs at_ms) {
  const std::set<core::NodeId> nodes = nodes_to_leave(state);
  std::erase_if(due_, [&nodes](const auto& one) { return !nodes.contains(one.first); });
  std::vector<MoveInstance> moves;
  for (const core::NodeId node : nodes) {
    core::Time& due =
        due_.try_emplace(node, now + core::from_ms(state.settings.node_timeout_ms)).first->second;
    // The plan for another node must see these moves.
    if (now < due || !moves.empty()) continue;
    due = now + kReplanPause;
    const std::vector<InstanceKey> keys = instances_to_move(state, node);
    if (keys.empty()) continue;
    std::map<InstanceKey, core::NodeId> targets = forecast_targets(state, keys);
    if (state.nodes.at(node).facts.network.missing.empty()) keep_neighbors(state, targets);
    for (const auto& [key, to] : targets) {
      if (to == core::NodeId{}) continue;
      moves.push_back(
          {.instance = key, .epoch = state.instances.at(key).epoch, .to = to, .at_ms = at_ms});
    }
  }
  return moves;
}

}  // namespace container
