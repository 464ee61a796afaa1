#pragma once

#include <vector>

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// `volumes_from` turns an anonymous volume into a named one. Refuses a deploy in which adding or
/// removing that key, or renaming the volume's service, would replace data with an empty volume.
void check_shared_anonymous(PlanDraft& draft, const std::vector<WantedVolume>& wanted);

}  // namespace container
