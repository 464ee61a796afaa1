#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Checks that the stack's containers can start on the volume as `after` has it, and adds its
/// outcomes to the draft. `after` has the draft's edit and spec.
void review_volume(PlanDraft& draft, const State& after, const WantedVolume& volume);

}  // namespace container
