#pragma once

#include "containers/model/api/status.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// `GET /v1/status`. It asks no other node, so it responds at once and without a quorum.
ports::Task<core::Result<api::Status>> show_status(ApiCall& call);

}  // namespace drivers
