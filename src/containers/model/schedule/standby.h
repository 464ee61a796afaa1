#pragma once

#include <optional>

#include "containers/model/state/state.h"

namespace container {

/// Who is to have the image of the instance ready while `home` runs it, and is preferred if that
/// fails: the registry may be gone by then, too. None: it has to stay where it is, or others run
/// the same.
///
/// Follows from the state alone, so that the leader and the node itself come to the same without a
/// word. Each service has another one: what a node ran does not all go to the same.
std::optional<core::NodeId> standby_of(const State& state, const InstanceKey& instance,
                                       core::NodeId home);

}  // namespace container
