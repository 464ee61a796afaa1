#pragma once

#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "base/drivers/metrics_text.h"
#include "base/http/status_messages.h"

namespace drivers {

/// `2026-12-17T05:57:25.123Z`; null for 0.
core::Nullable<std::string> time_text(core::WallMs at_ms);

http::Problem problem_message(const cluster::Problem& problem);
http::Condition condition_of(const cluster::Problems& problems);

/// The gauges PREFIXproblems, for each severity, and PREFIXproblem, for each problem.
std::vector<Sample> problem_samples(const std::string& prefix, const cluster::Problems& problems);

}  // namespace drivers
