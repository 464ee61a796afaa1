#pragma once

#include <vector>

#include "base/drivers/metrics_text.h"
#include "containers/service/api/moment.h"

namespace drivers {

/// What /metrics tells of the cluster, as this node sees it (docs/reference/container-api.md).
std::vector<Sample> container_samples(const ApiMoment& moment);

}  // namespace drivers
