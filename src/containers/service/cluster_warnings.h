#pragma once

#include <functional>
#include <optional>
#include <string>

#include "containers/service/service.h"

namespace drivers {

/// A warning that depends on this node's configuration.
using OwnWarning = std::function<std::optional<std::string>(const container::State&)>;

/// Logs each warning about the failover settings, the voters and the network when it starts to
/// apply (rules C16 and Q47), and likewise the result of `own`. Never returns.
ports::Task<void> log_cluster_warnings(ContainerService& node,
                                       std::function<void(const std::string&)> log, OwnWarning own);

}  // namespace drivers
