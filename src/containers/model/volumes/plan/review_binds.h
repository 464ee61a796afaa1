#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Compares the volume of a writable relative bind with its source, once the draft has all
/// outcomes. Decides whether it follows the source, and completes its outcomes and warnings.
/// Also warns if replicas get separate copies of a named volume. `after` has the draft's edit and
/// spec.
void review_bind(PlanDraft& draft, const State& after, const WantedVolume& volume);

}  // namespace container
