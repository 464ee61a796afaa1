#pragma once

#include <string>

#include "containers/model/drives/drive_status.h"
#include "containers/model/state/state.h"

namespace container {

enum class MountStep : std::uint8_t {
  none,
  mount,
  unmount,
  attach,         // Propose AttachMount.
  request_fence,  // The client in the command log is gone: propose RequestFence.
};

/// The next step that makes a node's mount and its MountRow agree. `state` must be current, as it
/// is while the node may run containers.
MountStep plan_mount(const State& state, core::NodeId self, const std::string& drive,
                     const DriveStatus& status);

/// Why the node cannot use the drive fully, with the remedy; empty: it can.
std::string mount_problem(const State& state, core::NodeId node, const std::string& drive,
                          const DriveStatus& status);

}  // namespace container
