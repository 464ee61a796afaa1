#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// The handlers of volume backups and restores. api_routes.cc describes each.

ApiJson volume_backups_json(const ApiMoment& now);
core::Result<ApiTask> begin_volume_backup(ApiCall& call);
ApiTask list_volume_snapshots(ApiCall& call);
core::Result<ApiTask> plan_volume_restore_request(ApiCall& call);
core::Result<ApiTask> begin_volume_restore(ApiCall& call);

}  // namespace drivers
