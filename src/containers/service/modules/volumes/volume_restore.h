#pragma once

#include "containers/model/api/saved_volumes.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// `POST /v1/volumes`: adds the volume rows of a backup.
core::Result<ports::Task<core::Result<api::VolumeRecordsRestored>>> restore_volume_rows(
    ApiCall& call, api::VolumeRecordRestore request);

}  // namespace drivers
