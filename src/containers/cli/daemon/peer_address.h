#pragma once

#include <string>

#include "base/cli/quantity.h"
#include "base/core/result.h"

namespace app {

/// Returns the IP address on which a node with this `node.address` listens for its peers. A host
/// name is resolved, which blocks.
///
/// invalid: the name does not resolve to an address of this machine that other nodes can reach.
core::Result<std::string> peer_listen_address(const HostPort& address);

}  // namespace app
