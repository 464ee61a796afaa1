#include "containers/model/placement/drives.h"

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/drives/mounts.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

/// Whether another node has storage of its own by that name. It was there first.
bool is_local_elsewhere(const State& state, core::NodeId node, const std::string& name) {
  return std::any_of(state.nodes.begin(), state.nodes.end(), [&](const auto& other) {
    const auto drive = other.second.facts.drives.find(name);
    return other.first != node && drive != other.second.facts.drives.end() &&
           !drive->second.is_replicated;
  });
}

bool has_fence(const NodeFacts& facts, const std::string& drive) {
  return std::binary_search(facts.fences.begin(), facts.fences.end(), drive);
}

}  // namespace

bool is_the_drive(const State& state, core::NodeId node, const std::string& name,
                  const Drive& drive) {
  if (!state.cluster.supports(feature::kDriveIds)) return true;
  const auto known = state.drive_ids.find(name);
  // One that a node calls its own has no claims: its writers would be seen by nobody (rule Q28).
  if (known != state.drive_ids.end()) return drive.is_replicated && drive.id == known->second;
  return !drive.is_replicated || !is_local_elsewhere(state, node, name);
}

void settle_drives(State& state, core::NodeId node, NodeFacts& facts) {
  if (!state.cluster.supports(feature::kDriveIds)) return;
  std::erase_if(facts.drives, [&](const auto& one) {
    return !is_the_drive(state, node, one.first, one.second) ||
           !is_attached(state, node, one.first, one.second.client);
  });
  for (const auto& [name, drive] : facts.drives) {
    if (drive.is_replicated) state.drive_ids.try_emplace(name, drive.id);
  }
}

void settle_all_drives(State& state) {
  std::map<std::string, std::map<std::string, int>> counts;  // By name and id.
  for (const auto& [id, node] : state.nodes) {
    for (const auto& [name, drive] : node.facts.drives) {
      if (drive.is_replicated) ++counts[name][drive.id];
    }
  }
  for (const auto& [name, ids] : counts) {
    const auto most =
        std::max_element(ids.begin(), ids.end(),
                         [](const auto& one, const auto& two) { return one.second < two.second; });
    state.drive_ids.try_emplace(name, most->first);
  }
  for (auto& [id, node] : state.nodes) settle_drives(state, id, node.facts);
}

bool can_be_fenced(const State& state, const std::string& drive) {
  return std::any_of(state.nodes.begin(), state.nodes.end(),
                     [&](const auto& node) { return has_fence(node.second.facts, drive); });
}

bool is_drive_abandoned(const State& state, const std::string& drive) {
  const auto has_it = [&](const auto& node) { return node.second.facts.drives.contains(drive); };
  const auto is_on_it = [&](const auto& row) { return row.second.storage.drive == drive; };
  const auto claims_it = [&](const Writer& writer) { return writer.claim.drive == drive; };
  return std::ranges::none_of(state.nodes, has_it) &&
         std::ranges::none_of(state.volumes.rows, is_on_it) &&
         std::ranges::none_of(state.writers, claims_it);
}

const std::string* find_missing_fence(const State& state, core::NodeId node) {
  if (state.cluster.supports(feature::kStorageFencing)) return nullptr;
  const NodeFacts& facts = state.nodes.at(node).facts;
  for (const auto& [name, id] : state.drive_ids) {
    if (!has_fence(facts, name) && can_be_fenced(state, name)) return &name;
  }
  return nullptr;
}

}  // namespace container
