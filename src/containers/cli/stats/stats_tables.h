#pragma once

#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/monitoring.h"

namespace app {

/// A number of bytes in MiB or GiB; null if `bytes` is not a number.
ApiJson size_cell(const ApiJson& bytes);

// The responses of the stats routes as text.

std::string stack_stats_table(const Reply<api::StackStats>& stats);
std::string node_stats_table(const Reply<api::ClusterStats>& stats);

/// Control characters in a check's output appear as `\xNN`.
std::string health_text(const Reply<api::InstanceHealth>& health);

}  // namespace app
