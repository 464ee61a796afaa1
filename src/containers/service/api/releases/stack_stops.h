#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// These keep the volumes and the replica counts. A start checks the volumes as a first deploy does.

ApiTask stop_stack(ApiCall& call);
ApiTask start_stack(ApiCall& call);
ApiTask stop_service(ApiCall& call);
ApiTask start_service(ApiCall& call);

}  // namespace drivers
