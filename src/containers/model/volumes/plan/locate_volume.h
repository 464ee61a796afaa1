#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Decides which storage a volume has: the one in its rows, one that a node has reported, or a new
/// one. Adds the edit or a refusal to the draft, and points the volume's mounts at the storage.
void locate_volume(PlanDraft& draft, const WantedVolume& wanted);

}  // namespace container
