#include "containers/model/placement/constraints.h"

#include <algorithm>
#include <string_view>

#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Swarm's names for roles, which compose files use.
std::string_view plain(const Constraint& constraint) {
  if (constraint.key != "node.role") return constraint.value;
  if (constraint.value == "manager") return name_of(NodeRole::voter);
  if (constraint.value == "worker") return name_of(NodeRole::learner);
  return constraint.value;
}

}  // namespace

std::optional<std::string> value_of(core::NodeId id, const NodeRow& node, const std::string& key) {
  constexpr std::string_view kLabels = "node.labels.";
  if (key.starts_with(kLabels)) {
    const auto label = node.facts.labels.find(key.substr(kLabels.size()));
    return label == node.facts.labels.end() ? std::string() : label->second;
  }
  if (key == "node.id") return std::to_string(core::raw(id));
  if (key == "node.name") return node.name;
  if (key == "node.hostname") return node.facts.hostname;
  if (key == "node.role") return name_of(node.role);
  return std::nullopt;
}

bool satisfies(core::NodeId id, const NodeRow& node, const std::vector<Constraint>& constraints) {
  return std::all_of(constraints.begin(), constraints.end(), [&](const Constraint& constraint) {
    const auto value = value_of(id, node, constraint.key);
    return value && (*value == plain(constraint)) == constraint.is_equal;
  });
}

bool lacks_image(const NodeRow& node, const ServiceSpec& spec) {
  const Words& lacked = node.facts.lacked_images;
  return !lacked.empty() && std::find(lacked.begin(), lacked.end(), image_of(spec)) != lacked.end();
}

std::string find_missing_drive(const State& state, const InstanceKey& instance,
                               const NodeRow& node) {
  for (const Mount& mount : drive_mounts_of(state, instance)) {
    if (!node.facts.drives.contains(mount.source)) return mount.source;
  }
  return "";
}

}  // namespace container
