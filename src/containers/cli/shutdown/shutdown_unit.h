#pragma once

#include <string>

#include "base/core/result.h"

// At a shutdown of the machine, systemd runs `clouduler stop-node` after the daemon has exited, and
// while Docker, Ceph and the network still run. docs/internals/cephfs.md has the sequence.

namespace app {

inline constexpr const char* kStopNodeCommand = "stop-node";

/// Each node of this machine has a folder here.
inline constexpr const char* kRunFolder = "/run/clouduler";
inline constexpr const char* kShutdownRecordName = "shutdown";

/// A run record in a node's folder.
struct ShutdownRecord {
  std::string cluster = {};
  std::string docker_socket = {};
  bool has_stopped_containers = false;  // Those that still run have had their grace period.
};

/// Writes and starts the systemd unit, which lasts until the next boot. Does nothing without
/// systemd or root. Blocks.
core::Result<void> install_shutdown_unit();

}  // namespace app
