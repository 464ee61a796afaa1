#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Whether the request or an earlier deploy declares the volume with a driver.
bool involves_driver(const State& state, const WantedVolume& volume);

/// Refuses a volume with a driver that would be mounted on several nodes, and warns if Docker has
/// it with other options than the request. `after` has the planned rows.
void review_driver(PlanDraft& draft, const State& after, const WantedVolume& volume);

}  // namespace container
