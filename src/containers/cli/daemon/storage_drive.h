#pragma once

#include <string>

#include "containers/cli/daemon/node_config.h"

// The drive that `clouduler storage` gives a node. A file in the data directory records it, so the
// node has the drive without a quorum, and the operator's configuration file stays untouched.

namespace app {

DriveConfig storage_drive_config();
bool has_storage_drive(const std::string& data_dir);
core::Result<void> record_storage_drive(const std::string& data_dir);

/// Why the configuration keeps the node from getting that drive. Empty: it does not. A drive of
/// the same name may change only the path and the client.
std::string storage_drive_conflict(const NodeConfig& config);

}  // namespace app
