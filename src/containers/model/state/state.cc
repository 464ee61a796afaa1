#include "containers/model/state/state.h"

#include <algorithm>

namespace container {

const ServiceSpec* find_spec(const State& state, const InstanceKey& instance) {
  const auto stack = state.stacks.find(instance.stack);
  if (stack == state.stacks.end()) return nullptr;
  const auto& services = stack->second.spec.services;
  const auto service = services.find(instance.service);
  return service == services.end() ? nullptr : &service->second;
}

void derive_groups(State& state, const std::string& stack) {
  state.groups[stack] = groups_of(state.stacks.at(stack).spec);
}

const Group* find_group(const State& state, const InstanceKey& instance) {
  if (find_spec(state, instance) == nullptr) return nullptr;
  const Group& group = state.groups.at(instance.stack)->of(instance.service);
  return group.contains(instance) ? &group : nullptr;
}

std::vector<InstanceKey> beside(const State& state, const InstanceKey& instance) {
  const Group* group = find_group(state, instance);
  if (group == nullptr) return {instance};
  const StackSpec& stack = state.stacks.at(instance.stack).spec;
  if (instance.slot != 1 && !stack.behavior().groups_by_path) return {instance};
  return members_of(*group, instance.stack, stack);
}

const NodeRow* find_node(const State& state, core::NodeId node) {
  if (const auto row = state.nodes.find(node); row != state.nodes.end()) return &row->second;
  const auto row = state.removed.find(node);
  return row == state.removed.end() ? nullptr : &row->second;
}

core::Index latest_start(const State& state) {
  core::Index latest{};
  for (const auto& [id, node] : state.nodes) latest = std::max(latest, node.started);
  return latest;
}

}  // namespace container
