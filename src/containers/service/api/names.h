#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace drivers {

/// What people call a node. `node 7` for one that is gone without a trace.
std::string node_name(const container::State& state, core::NodeId id);

/// None: no member has that name.
std::optional<core::NodeId> find_node_id(const container::State& state, std::string_view name);

/// The error `not_found` with the message "KIND 'NAME' does not exist".
std::unexpected<core::Error> no_such(std::string_view kind, std::string_view name);

/// Like find_node_id(), but fails with `not_found`.
core::Result<core::NodeId> existing_node(const container::State& state, std::string_view name);

/// Parses STACK.SERVICE.SLOT. not_found: the ID is malformed, or the instance does not exist.
core::Result<container::InstanceKey> existing_instance(const container::State& state,
                                                       const std::string& id);

}  // namespace drivers
