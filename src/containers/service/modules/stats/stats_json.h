#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/drivers/metrics_text.h"
#include "containers/model/api/monitoring.h"
#include "containers/ports/container_stats.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/modules/stats/stats_messages.h"

namespace drivers {

using ClusterUsage = std::map<core::NodeId, core::Result<NodeUsage>>;

api::StackStats stack_stats_of(const container::State& state, const std::string& stack,
                               const ClusterUsage& usage);

api::ClusterStats cluster_stats_of(const container::State& state, const ClusterUsage& usage);

api::InstanceHealth describe_health(const ports::HealthReport& report);

/// The metrics of the given runs, which must belong to different instances.
std::vector<Sample> usage_samples(const std::vector<RunUsage>& runs);

}  // namespace drivers
