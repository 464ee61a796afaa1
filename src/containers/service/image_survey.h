#pragma once

#include <map>

#include "base/ports/timers.h"
#include "containers/service/service.h"

namespace drivers {

using LackedImages = std::map<core::NodeId, container::Words>;

/// Asks the nodes which of the stack's local images they lack. An image that no node has is still
/// to be pulled, unless its services never pull. Call it on the logic thread.
ports::Task<LackedImages> survey_images(ContainerService& service, ports::Timers& timers,
                                        ports::asio::any_io_executor logic,
                                        container::StackSpec spec);

}  // namespace drivers
