#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/time.h"

// Checks of TCP ports. An address that is not IPv4 passes them.

namespace adapters {

bool is_port_in_use(const std::string& address, std::uint16_t port);

/// The `endpoints`, each ADDRESS:PORT, that neither accept nor refuse a connection in time. Blocks.
std::vector<std::string> unreachable_endpoints(const std::vector<std::string>& endpoints,
                                               core::Time timeout);

}  // namespace adapters
