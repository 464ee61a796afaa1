#pragma once

#include <variant>

#include "containers/model/api/operations.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that create a version of a stack. api_routes.cc describes each.

using RollbackResponse = std::variant<api::RollbackResult, api::RollbackPreview>;

/// Deploys the stack that the request or the call's path names.
ports::Task<core::Result<api::DeployResult>> run_deploy(ApiCall& call, api::Deploy asked);

/// Reads an api::Deploy.
core::Result<ports::Task<core::Result<api::DeployResult>>> deploy_stack(ApiCall& call);
ports::Task<core::Result<api::ServiceScaled>> scale_service(ApiCall& call, api::Scale request);
ports::Task<core::Result<RollbackResponse>> roll_back_stack(ApiCall& call, api::Rollback request);

}  // namespace drivers
