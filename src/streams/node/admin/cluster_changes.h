#pragma once

#include <cstdint>
#include <string>

#include "streams/node/node.h"

// The changes that an operator requests through a running node. AdminService documents the errors.

namespace drivers {

ports::Task<core::Result<void>> request_transfer(Node& self, std::string name, core::NodeId to,
                                                 bool pins);

ports::Task<core::Result<void>> set_node_slots(Node& self, core::NodeId node, std::uint32_t slots);

/// Waits briefly for the recovery of older releases' WALs, until `is_stopping` becomes true.
ports::Task<core::Result<std::uint32_t>> raise_format_level(Node& self, ports::Timers& timers,
                                                            std::uint32_t level,
                                                            const bool& is_stopping);

}  // namespace drivers
