#pragma once

#include "containers/model/api/volume_backups.h"
#include "containers/service/modules/volume_jobs/job_routes.h"

namespace drivers {

// The handlers of volume backups and restores. api_routes.cc describes each.

api::VolumeBackupStatus volume_backup_status(const ApiMoment& now);
VolumeJobTask begin_volume_backup(ApiCall& call, api::NewVolumeBackup request);
ports::Task<core::Result<api::VolumeSnapshotList>> list_volume_snapshots(ApiCall& call);
ports::Task<core::Result<api::VolumeRestorePlan>> plan_volume_restore_request(
    ApiCall& call, api::VolumeRestoreSelection request);
core::Result<VolumeJobTask> begin_volume_restore(ApiCall& call, api::NewVolumeRestore request);

}  // namespace drivers
