#pragma once

#include <string>
#include <vector>

#include "base/ports/timers.h"
#include "containers/model/api/deploys.h"
#include "containers/model/schedule/image_needs.h"
#include "containers/service/service.h"

namespace drivers {

struct PullOutcome {
  std::vector<api::Pull> pending;     // Pulls that were still under way at the deadline.
  std::vector<std::string> warnings;  // For nodes that could not be asked.
};

/// Has the nodes pull the images concurrently, and waits until all needs are met or `deadline` has
/// passed. Fails with `conflict` as soon as one need cannot be met.
ports::Task<core::Result<PullOutcome>> pull_images(ContainerService& service,
                                                   const ports::Timers& timers, std::string stack,
                                                   std::vector<container::ImageNeed> needs,
                                                   core::Time deadline);

}  // namespace drivers
