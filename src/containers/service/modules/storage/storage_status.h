#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

/// `GET /v1/storage`.
ApiTask show_storage(ApiCall& call);

}  // namespace drivers
