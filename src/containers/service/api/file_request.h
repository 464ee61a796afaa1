#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

/// Creates (POST) or replaces (PUT) a config or a secret. A secret is encrypted before it leaves
/// the connection's thread.
core::Result<ApiTask> put_kept_file(ApiCall& call, bool is_secret);

ApiTask remove_kept_file(ApiCall& call, bool is_secret);

}  // namespace drivers
