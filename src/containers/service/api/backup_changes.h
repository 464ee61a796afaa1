#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for the git backup. api_routes.cc describes each.

api::Backup git_backup_status(const container::State& state);
ports::Task<core::Result<api::Backup>> configure_git_backup(ApiCall& call,
                                                            api::BackupTarget target);
ports::Task<core::Result<api::Backup>> turn_off_git_backup(ApiCall& call);
ports::Task<core::Result<api::Backup>> run_git_backup(ApiCall& call, http::IgnoredFields request);
ports::Task<core::Result<api::RecoveryKey>> set_recovery_key(ApiCall& call,
                                                             api::NewRecoveryKey request);

}  // namespace drivers
