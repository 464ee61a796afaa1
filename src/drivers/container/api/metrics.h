#pragma once

#include <vector>

#include "drivers/container/api/moment.h"
#include "drivers/metrics_text.h"

namespace drivers {

/// What /metrics tells of the cluster, as this node sees it (docs/container-api.md).
std::vector<Sample> container_samples(const ApiMoment& moment);

}  // namespace drivers
