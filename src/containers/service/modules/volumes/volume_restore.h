#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

/// `POST /v1/volumes`: adds the volume rows of a backup.
core::Result<ApiTask> restore_volume_rows(ApiCall& call);

}  // namespace drivers
