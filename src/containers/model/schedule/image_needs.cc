#include "containers/model/schedule/image_needs.h"

#include <map>
#include <set>
#include <utility>

#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"

namespace container {
namespace {

bool has_digest(const std::string& image) {
  return image.find('@') != std::string::npos;
}

/// The nodes that run a container of each service and can be asked to pull.
std::map<std::string, std::set<core::NodeId>> hosts_of(const State& state,
                                                       const std::string& stack) {
  std::map<std::string, std::set<core::NodeId>> hosts;
  for (const auto& [key, row] : stack_instances(state, stack)) {
    if (!has_running_container(row.seen)) continue;
    const NodeRow& node = state.nodes.at(row.node);
    if (node.is_reachable && node.facts.has_engine) hosts[key.service].insert(row.node);
  }
  return hosts;
}

std::vector<core::NodeId> eligible_nodes(const State& state, const ServiceSpec& service) {
  std::vector<core::NodeId> nodes;
  for (const auto& [id, node] : state.nodes) {
    if (takes_work(node) && satisfies(id, node, service.constraints)) nodes.push_back(id);
  }
  return nodes;
}

}  // namespace

ImageRequest image_request(const ServiceSpec& service) {
  ImageRequest request{.image = image_of(service)};
  if (!service.image_id.empty()) return request;
  if (service.pull_policy == "never") request.mode = PullMode::never;
  if (service.pull_policy == "always" && !has_digest(request.image)) {
    request.mode = PullMode::always;
  }
  return request;
}

std::vector<ImageNeed> images_needed(const State& state, const std::string& stack,
                                     const StackSpec& spec) {
  auto hosts = hosts_of(state, stack);
  if (hosts.empty()) return {};
  std::set<std::pair<ImageRequest, std::vector<core::NodeId>>> unique;
  for (const auto& [name, service] : spec.services) {
    const ServiceSpec* before = find_spec(state, {stack, name, 1});
    const bool is_same = before != nullptr && makes_same_containers(*before, service);
    if (is_same || (!service.is_global && service.replicas == 0)) continue;
    const ImageRequest request = image_request(service);
    bool has_host = false;
    for (const core::NodeId id : hosts[name]) {
      if (!satisfies(id, state.nodes.at(id), service.constraints)) continue;
      unique.emplace(request, std::vector<core::NodeId>(1, id));
      has_host = true;
    }
    if (!has_host && !has_digest(request.image)) {
      std::vector<core::NodeId> nodes = eligible_nodes(state, service);
      // Each listed node copies the image, which would load its few sources for no benefit.
      if (!service.image_id.empty() && nodes.size() > 2) nodes.resize(2);
      unique.emplace(request, std::move(nodes));
    }
  }
  std::vector<ImageNeed> needs;
  for (const auto& [request, nodes] : unique) {
    if (!nodes.empty()) needs.push_back({.request = request, .nodes = nodes});
  }
  return needs;
}

}  // namespace container
