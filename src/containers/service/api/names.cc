#include "containers/service/api/names.h"

#include <fmt/format.h>

#include <algorithm>

namespace drivers {

std::string node_name(const container::State& state, core::NodeId id) {
  const container::NodeRow* row = container::find_node(state, id);
  return row == nullptr ? fmt::format("node {}", core::raw(id)) : row->name;
}

std::optional<core::NodeId> find_node_id(const container::State& state, std::string_view name) {
  const auto found = std::find_if(state.nodes.begin(), state.nodes.end(),
                                  [&](const auto& entry) { return entry.second.name == name; });
  return found == state.nodes.end() ? std::nullopt : std::optional(found->first);
}

std::unexpected<core::Error> no_such(std::string_view kind, std::string_view name) {
  return core::fail(core::Errc::not_found, fmt::format("{} '{}' does not exist", kind, name),
                    fmt::format("see `clouduler {} ls`", kind));
}

core::Result<core::NodeId> existing_node(const container::State& state, std::string_view name) {
  if (const auto id = find_node_id(state, name)) return *id;
  return no_such("node", name);
}

core::Result<container::InstanceKey> existing_instance(const container::State& state,
                                                       const std::string& id) {
  const auto key = container::parse_instance_key(id);
  if (key && state.instances.contains(*key)) return *key;
  return no_such("instance", id);
}

}  // namespace drivers
