#pragma once

#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Keeps the backup records and policies in step with the volume rows. Part of apply. Nothing
// changes below feature::kVolumeBackups.

/// Call it before the edit is carried out. A record follows its volume through a job. A volume that
/// comes from a git backup, or loses its data in another way than by `volume rm`, is paused.
void track_volume_changes(State& state, const VolumeChanges& changes, core::WallMs at_ms);

/// Returns whether a record has changed.
bool record_backup_failure(State& state, const std::vector<VolumeKey>& volumes,
                           const std::string& why, core::WallMs at_ms);

}  // namespace container
