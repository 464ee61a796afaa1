#pragma once

#include <functional>
#include <string>

#include "containers/service/service.h"

namespace drivers {

/// Logs each warning about the failover settings, the voters and the network when it starts to
/// apply (rules C16 and Q47). Never returns.
ports::Task<void> log_cluster_warnings(ContainerService& node,
                                       std::function<void(const std::string&)> log);

}  // namespace drivers
