#pragma once

#include <compare>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

/// One fence of one mount. Sent between nodes: fields are only ever appended.
struct FenceTarget {
  core::NodeId node{};
  std::string drive;
  /// MountRow::version. Below kStorageFencing: NodeRow::flagged.
  core::Index version{};
  auto operator<=>(const FenceTarget&) const = default;
};

/// The fences that have begun and that the storage must still carry out. An operator's fence
/// command is not run for a mount that has no writers left.
std::vector<FenceTarget> due_fences(const State& state);

/// The nodes that can carry out the fence, in the order in which to try them. The leader comes
/// first unless it has lost the drive or is the target, because it then may not reach the storage.
std::vector<core::NodeId> fencing_nodes(const State& state, const FenceTarget& target);

}  // namespace container
