#pragma once

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Inspects this machine, whose files `setup` describes. Blocks for a few seconds at most.
container::HostSurvey survey_host(container::CephSetup setup,
                                  const container::SurveyRequest& request);

}  // namespace adapters
