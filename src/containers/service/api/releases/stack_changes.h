#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that create a version of a stack or restart a service. api_routes.cc describes each.

core::Result<ApiTask> deploy_stack(ApiCall& call);
core::Result<ApiTask> scale_service(ApiCall& call);
core::Result<ApiTask> roll_back_stack(ApiCall& call);
ApiTask restart_service(ApiCall& call);

}  // namespace drivers
