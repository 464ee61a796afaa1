#pragma once

#include "containers/cli/daemon/node_config.h"
#include "main/doctor/findings.h"

namespace app::doctor {

/// Probes each drive as the daemon does, and checks the prerequisites and the fence of each CephFS
/// drive. A hung drive delays the result by a few seconds.
void check_node_drives(const NodeConfig& config, Findings& findings);

}  // namespace app::doctor
