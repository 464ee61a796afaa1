#pragma once

#include "base/ports/timers.h"
#include "containers/service/service.h"

namespace sim {

/// Formats the API's status responses for every view of the node, until the node is killed. A
/// client can request them at any time, so none may crash on a state that lasts only briefly.
ports::Task<void> read_status_of_each_view(drivers::ContainerService& node,
                                           const ports::Timers& timers);

}  // namespace sim
