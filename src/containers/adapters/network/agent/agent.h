#pragma once

#include <string>

#include "base/core/result.h"

namespace adapters::network {

/// Starts the network agent in the background, and returns once it listens at `socket_path`. The
/// agent answers the containers' DNS queries, holds the ingress ports and relays their IPv6
/// traffic. It outlives the daemon. When its socket file is removed, it frees the ports at once and
/// exits after its last relayed connection.
///
/// The calling process must be root and have one thread.
core::Result<void> start_agent(const std::string& socket_path);

}  // namespace adapters::network
