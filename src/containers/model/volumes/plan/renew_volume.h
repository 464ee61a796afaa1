#pragma once

#include "containers/model/volumes/plan/volume_draft.h"

namespace container {

/// Carries out --new-volume. If some copies are lost, it replaces only those.
void renew_volume(VolumeDraft& volume);

}  // namespace container
