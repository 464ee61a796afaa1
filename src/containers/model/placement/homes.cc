#include "containers/model/placement/homes.h"

#include <fmt/format.h>

#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Who has data under each name, as `stack` sees it: the paths of other stacks are any node's.
std::multimap<std::string, InstanceKey> find_owners(const State& state, const std::string& stack) {
  std::multimap<std::string, InstanceKey> owners;
  for (const auto& [key, node] : state.homes) {
    const ServiceSpec* spec = find_spec(state, key);
    if (spec == nullptr) continue;
    for (const std::string& data :
         local_data_of(state.stacks.at(key.stack).spec, key.stack, *spec)) {
      if (key.stack == stack || !data.starts_with('/')) owners.emplace(data, key);
    }
  }
  return owners;
}

bool suits(const State& state, core::NodeId id, const ServiceSpec& service) {
  const auto node = state.nodes.find(id);
  return node == state.nodes.end() || satisfies(id, node->second, service.constraints);
}

}  // namespace

std::map<InstanceKey, core::NodeId> inherited_homes(const State& state, const std::string& stack,
                                                    const StackSpec& spec) {
  std::map<InstanceKey, core::NodeId> homes;
  const auto owners = find_owners(state, stack);
  for (const auto& [name, service] : spec.services) {
    for (const std::string& data : local_data_of(spec, stack, service)) {
      for (auto [at, end] = owners.equal_range(data); at != end; ++at) {
        const InstanceKey heir{stack, name, at->second.slot};
        const core::NodeId home = state.homes.at(at->second);
        const bool is_new = heir.slot <= service.replicas && !state.homes.contains(heir);
        if (is_new && suits(state, home, service)) homes.emplace(heir, home);
      }
    }
  }
  return homes;
}

std::vector<std::string> home_warnings(const State& state, const std::string& stack,
                                       const StackSpec& spec) {
  const auto inherited = inherited_homes(state, stack, spec);
  Words homeless;
  for (const auto& [name, service] : spec.services) {
    const InstanceKey first{stack, name, 1};
    const bool has_home = state.homes.contains(first) || inherited.contains(first);
    const bool has_rows = state.cluster.supports(feature::kVolumeRows);
    const bool needs_home = is_tied(service) && (!has_rows || has_host_data(service));
    if (needs_home && !has_home) homeless.push_back(name);
  }
  std::vector<std::string> warnings;
  if (homeless.empty()) return warnings;
  for (const auto& [key, id] : state.homes) {
    const auto node = state.nodes.find(id);
    const bool is_gone = find_spec(state, key) == nullptr && !spec.services.contains(key.service);
    if (key.stack != stack || key.slot != 1 || !is_gone || node == state.nodes.end()) continue;
    warnings.push_back(
        fmt::format("warning: {0}.{1} left volumes on node {2}, and {3} may start on another node "
                    "with empty volumes. To use the existing volumes, run `clouduler instance move "
                    "ID --to {2} --leave-volumes`",
                    stack, key.service, node->second.name, fmt::join(homeless, ", ")));
  }
  return warnings;
}

}  // namespace container
