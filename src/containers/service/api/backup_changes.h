#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for the git backup. api_routes.cc describes each.

ApiJson backup_json(const container::State& state);
ApiTask configure_git_backup(ApiCall& call);
ApiTask turn_off_git_backup(ApiCall& call);
ApiTask run_git_backup(ApiCall& call);
ApiTask set_recovery_key(ApiCall& call);

}  // namespace drivers
