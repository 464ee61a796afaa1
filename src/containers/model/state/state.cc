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
