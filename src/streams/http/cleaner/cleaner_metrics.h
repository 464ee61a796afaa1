#pragma once

#include <vector>

#include "base/drivers/metrics_text.h"
#include "streams/engine/engine.h"

namespace drivers {

/// Appends the metrics of key compaction.
void add_cleaner_samples(std::vector<Sample>& samples, const Engine& engine);

}  // namespace drivers
