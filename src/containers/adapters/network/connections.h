#pragma once

#include <vector>

#include "containers/ports/host_network.h"

namespace adapters::network {

// The conntrack entries of the calling thread's network namespace.

/// Only the flows that have all bits of `mark`.
core::Result<std::vector<container::Flow>> list_flows(std::uint32_t mark = 0);

/// Deletes the entries, so that the current rules apply to the flows' next packets. The client of
/// an open TCP connection gets a reset, even if it is only waiting for data.
core::Result<void> end_flows(const std::vector<container::Flow>& flows);

}  // namespace adapters::network
