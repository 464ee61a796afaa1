#pragma once

#include <string>
#include <vector>

#include "containers/ports/host_network.h"

namespace adapters::network {

/// Stores the targets of run_probes(), which therefore also works while no daemon runs.
/// `blocked_ports` are ingress ports that another program listens on.
core::Result<void> store_probes(const container::ProbePlan& plan,
                                const std::vector<std::string>& blocked_ports);

/// Sends test packets through the cluster network of this host. Needs root, and blocks for up to
/// about ten seconds. Returns nothing if the network is not installed.
std::vector<container::ProbeResult> run_probes();

}  // namespace adapters::network
