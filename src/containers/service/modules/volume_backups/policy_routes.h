#pragma once

#include <map>
#include <string>

#include "containers/model/api/volume_backups.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// The handlers that configure volume backups and quotas. api_routes.cc describes each.

ports::Task<core::Result<api::VolumeBackupSettings>> set_backup_settings(
    ApiCall& call, std::map<std::string, api::Nullable<std::string>> request);
ports::Task<core::Result<api::VolumeBackupSettings>> set_backup_repository(
    ApiCall& call, api::VolumeBackupRepository request);
ports::Task<core::Result<api::VolumeName>> set_backup_method(ApiCall& call,
                                                             api::VolumeBackupMethod request);
ports::Task<core::Result<api::VolumeName>> resume_volume_backups(ApiCall& call,
                                                                 http::NoFields request);
ports::Task<core::Result<api::VolumeQuotaList>> list_volume_quotas(ApiCall& call);
ports::Task<core::Result<api::VolumeQuota>> set_volume_quota(ApiCall& call,
                                                             api::NewVolumeQuota request);

}  // namespace drivers
