#pragma once

#include <vector>

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Compares the stack's new services with the containers of its Compose project or Swarm stack, for
/// data that no volume name leads to: anonymous volumes, relative binds and host paths. Adds
/// refusals and warnings to the draft.
void check_old_project(PlanDraft& draft, const std::vector<WantedVolume>& wanted);

}  // namespace container
