#pragma once

#include "containers/model/api/volume_backups.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

/// The method, state and last backup of a copy that has a row.
api::VolumeBackup volume_backup_of(const container::State& state, const container::VolumeKey& key,
                                   core::WallMs now_ms);

api::VolumeBackupSettings volume_backup_settings(const container::State& state);

}  // namespace drivers
