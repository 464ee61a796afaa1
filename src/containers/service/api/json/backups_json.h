#pragma once

#include "containers/service/api/json/view_json.h"

namespace drivers {

/// The method, state and last backup of a copy that has a row.
ApiJson backup_status_json(const container::State& state, const container::VolumeKey& key,
                           core::WallMs now_ms);

ApiJson backup_settings_json(const container::State& state);

}  // namespace drivers
