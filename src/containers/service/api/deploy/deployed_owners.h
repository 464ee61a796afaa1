#pragma once

#include "containers/model/api/deploys.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// Lets another user's checkout of a project deploy without a change. If a source in the request
/// differs from the deployed one only by belonging to the request's `project_owner`, this puts the
/// deployed source into `asked`. Returns a warning about those sources. Await it on the logic
/// thread.
ports::Task<core::Result<container::Words>> keep_deployed_owners(const ApiCall& call,
                                                                 api::Deploy& asked);

}  // namespace drivers
