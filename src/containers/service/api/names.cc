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

}  // namespace drivers
