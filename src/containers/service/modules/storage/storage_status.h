#pragma once

#include "containers/model/api/storage.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// `GET /v1/storage`.
ports::Task<core::Result<api::Storage>> show_storage(ApiCall& call);

}  // namespace drivers
