#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Hands the anonymous and image volumes of a service that the spec no longer has to the new
/// service with the same image, in the draft's edit. Adds a refusal if the successor
/// is in doubt.
void follow_renamed_services(PlanDraft& draft);

}  // namespace container
