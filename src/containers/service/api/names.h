#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "containers/model/state/state.h"

namespace drivers {

/// What people call a node. `node 7` for one that is gone without a trace.
std::string node_name(const container::State& state, core::NodeId id);

/// None: no member has that name.
std::optional<core::NodeId> find_node_id(const container::State& state, std::string_view name);

}  // namespace drivers
