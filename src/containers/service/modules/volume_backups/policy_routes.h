#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// The handlers that configure volume backups and quotas. api_routes.cc describes each.

ApiTask set_backup_settings(ApiCall& call);
ApiTask set_backup_repository(ApiCall& call);
ApiTask set_backup_method(ApiCall& call);
ApiTask resume_volume_backups(ApiCall& call);
ApiTask list_volume_quotas(ApiCall& call);
ApiTask set_volume_quota(ApiCall& call);

}  // namespace drivers
