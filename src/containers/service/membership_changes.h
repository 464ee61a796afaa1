#pragma once

#include "containers/service/service.h"

namespace drivers {

// Changes of the cluster's members and of their keys. Call these functions on the logic thread.

/// Returns the new node's ID. not_found: the join token is invalid. conflict: the name is taken.
ports::Task<core::Result<core::NodeId>> add_member(ContainerService& node,
                                                   container::AddNode command);

/// conflict: this node is not a voter.
core::Result<void> check_may_rotate_keys(const ContainerService& node);

/// conflict: an earlier rotation is past its first step.
ports::Task<core::Result<void>> start_key_rotation(ContainerService& node,
                                                   container::RotateKeys command);

}  // namespace drivers
